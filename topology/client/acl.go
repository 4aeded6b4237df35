package client

import (
	"cmp"
	"context"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
)

// ResourceType is the kind of resource an ACL applies to, spelled as in kafka-acls.sh and Strimzi.
type ResourceType string

// The resource types that weir needs permissions on.
const (
	TopicACL ResourceType = "topic"
	GroupACL ResourceType = "group"
	TxnACL   ResourceType = "transactionalId"
)

// Operation is a Kafka permission, spelled as in Kafka's tools. Read and Write imply Describe.
type Operation string

// The operations that weir needs.
const (
	OpRead            Operation = "Read"
	OpWrite           Operation = "Write"
	OpCreate          Operation = "Create"
	OpDelete          Operation = "Delete"
	OpAlter           Operation = "Alter"
	OpDescribe        Operation = "Describe"
	OpDescribeConfigs Operation = "DescribeConfigs"
	OpAlterConfigs    Operation = "AlterConfigs"
)

var decoded = map[Operation]kadm.ACLOperation{
	OpRead: kadm.OpRead, OpWrite: kadm.OpWrite, OpCreate: kadm.OpCreate, OpDelete: kadm.OpDelete, OpDescribe: kadm.OpDescribe,
	OpDescribeConfigs: kadm.OpDescribeConfigs, OpAlterConfigs: kadm.OpAlterConfigs, OpAlter: kadm.OpAlter,
}

// ACL allows operations on one resource or, if Prefixed is set, on all resources whose names start with Name.
type ACL struct {
	Type       ResourceType `json:"type"`
	Name       string       `json:"name"`
	Prefixed   bool         `json:"prefixed,omitempty"`
	Operations []Operation  `json:"operations"`
}

// ACLs accumulates permissions on topics, groups and transactional ids.
type ACLs struct{ all []ACL }

// Allow adds operations on a resource.
func (a *ACLs) Allow(t ResourceType, name string, operations ...Operation) {
	i := slices.IndexFunc(a.all, func(have ACL) bool { return have.Type == t && have.Name == name })
	if i < 0 {
		i = len(a.all)
		a.all = append(a.all, ACL{Type: t, Name: name})
	}
	for _, o := range operations {
		if !slices.Contains(a.all[i].Operations, o) {
			a.all[i].Operations = append(a.all[i].Operations, o)
		}
	}
}

// AllowPrefix adds operations on all resources whose names start with prefix.
func (a *ACLs) AllowPrefix(t ResourceType, prefix string, operations ...Operation) {
	a.Allow(t, prefix, operations...)
	a.all[slices.IndexFunc(a.all, func(have ACL) bool { return have.Type == t && have.Name == prefix })].Prefixed = true
}

// Add adds the given ACLs to the set.
func (a *ACLs) Add(others []ACL) {
	for _, o := range others {
		if o.Prefixed {
			a.AllowPrefix(o.Type, o.Name, o.Operations...)
		} else {
			a.Allow(o.Type, o.Name, o.Operations...)
		}
	}
}

// List returns the ACLs sorted by type and name, omitting operations that are implied by others.
func (a *ACLs) List() []ACL {
	all := slices.Clone(a.all)
	for i := range all {
		operations := slices.Clone(all[i].Operations)
		if slices.Contains(operations, OpRead) || slices.Contains(operations, OpWrite) {
			operations = slices.DeleteFunc(operations, func(o Operation) bool { return o == OpDescribe })
		}
		slices.SortFunc(operations, func(a, b Operation) int { return int(decoded[a] - decoded[b]) })
		all[i].Operations = operations
	}
	types := []ResourceType{TopicACL, GroupACL, TxnACL}
	slices.SortStableFunc(all, func(a, b ACL) int {
		return cmp.Or(slices.Index(types, a.Type)-slices.Index(types, b.Type), strings.Compare(a.Name, b.Name))
	})
	return all
}

// MissingACLs returns the required permissions that the current user lacks. It reports nothing for resources that don't
// exist yet, or if the cluster doesn't expose permissions.
func MissingACLs(ctx context.Context, adm *kadm.Client, needs []ACL) ([]ACL, error) {
	var missing ACLs
	for _, n := range needs {
		have, err := rightsOn(ctx, adm, n)
		if err != nil && !IsDenied(err) {
			return missing.List(), fmt.Errorf("check permissions on %s %s: %w", n.Type, n.Name, err)
		}
		n.Operations = slices.DeleteFunc(slices.Clone(n.Operations), func(o Operation) bool {
			return err == nil && (len(have) == 0 || slices.Contains(have, decoded[o]))
		})
		if len(n.Operations) > 0 {
			missing.Add([]ACL{n})
		}
	}
	return missing.List(), nil
}

// rightsOn returns the current user's permissions on a resource, or none if the cluster doesn't expose them. It queries
// one resource at a time, because a request for several fails if any of them is denied.
func rightsOn(ctx context.Context, adm *kadm.Client, on ACL) ([]kadm.ACLOperation, error) {
	switch on.Type {
	case TopicACL:
		topics, err := listTopics(ctx, adm, []string{on.Name})
		return topics[on.Name].AuthorizedOperations, err
	case GroupACL:
		groups, err := adm.DescribeGroups(ctx, on.Name)
		if errors.Is(err, kerr.GroupIDNotFound) {
			return nil, nil
		}
		return groups[on.Name].AuthorizedOperations, err
	}
	err := adm.FindTxnCoordinators(ctx, on.Name)[on.Name].Err
	if kerr.IsRetriable(err) { // no coordinator yet; a denial would have been reported first
		return nil, nil
	}
	return nil, err
}

// IsDenied reports whether Kafka refused a request because an ACL is missing.
func IsDenied(err error) bool {
	return errors.Is(err, kerr.TopicAuthorizationFailed) || errors.Is(err, kerr.ClusterAuthorizationFailed) ||
		errors.Is(err, kerr.GroupAuthorizationFailed) || errors.Is(err, kerr.TransactionalIDAuthorizationFailed)
}

// Principal returns the user name to use in ACLs, assuming the brokers' default mapping rules. It returns "" if the
// name can't be determined.
func (c Config) Principal() string {
	name := c.SASL.Username
	switch {
	case c.SASL.Mechanism == OAuthBearer:
		name = c.subject()
	case c.SASL.Mechanism == "" && c.TLS.CertFile != "":
		name = c.TLS.subject()
	}
	if name == "" {
		return ""
	}
	return "User:" + name
}

// subject returns the OAuth token's "sub" claim. It doesn't verify the token: the brokers do that, and the result is
// only displayed.
func (c Config) subject() string {
	token, err := c.token()
	if err != nil {
		return ""
	}
	var claims struct {
		Subject string `json:"sub"`
	}
	parts := strings.Split(token, ".")
	if len(parts) != 3 {
		return ""
	}
	if b, err := base64.RawURLEncoding.DecodeString(parts[1]); err != nil || json.Unmarshal(b, &claims) != nil {
		return ""
	}
	return claims.Subject
}

func (t TLS) subject() string {
	rest, err := os.ReadFile(t.CertFile)
	if err != nil {
		return ""
	}
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			return ""
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		cert, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return ""
		}
		return cert.Subject.String()
	}
}
