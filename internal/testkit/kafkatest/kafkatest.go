// Package kafkatest gives tests an Apache Kafka, the real one, beside the embedded broker that most of them use. It stands
// outside an event's journey: only tests import it.
//
//	func TestOnKafka(t *testing.T) {
//		brokers := []string{kafkatest.Start(t)}
//		…
//	}
//
// Where the environment names a cluster (WEIR_KAFKA=host:port), that one is used; tests share it, so they must name
// their topics, groups and transactional ids after themselves (Unique). .ci/test starts one for all packages and
// passes its address in WEIR_TEST_KAFKA. Without either, .ci/kafka runs one broker on a free port of loopback, once for
// each test process, and it ends with that process, however that ends: it reads a pipe that the kernel closes.
//
// Starting a server puts the test in the tier of `make integration`.
//
// Without Java, and without Maven or jars fetched earlier, the test is skipped and says what to install. With CI=true a
// skip is a failure. A Kafka that is there and does not work is a failure everywhere.
package kafkatest

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"weir/internal/lib/retry"
	"weir/internal/testkit/tier"
	"weir/topology/client"
)

// Env names a cluster to use instead of starting one, also instead of the embedded brokers of some tests.
const Env = "WEIR_KAFKA"

// SharedEnv names the broker that .ci/test has started. It replaces only those that Start would start, so tests on
// embedded brokers stay there.
const SharedEnv = "WEIR_TEST_KAFKA"

const startTimeout = 3 * time.Minute // with Kafka's jars still to be fetched

// errMissing is that a program is not installed.
var errMissing = errors.New("cannot start Apache Kafka")

// started is the broker of this process.
var started = sync.OnceValues(func() (string, error) { return launch() })

// held are the pipes of servers that run until this process ends: they must stay reachable, or a collection closes them.
var held []io.Closer

// Start returns the bootstrap address of a Kafka that answers.
func Start(t testing.TB) string {
	t.Helper()
	tier.Integration(t)
	addr, source := named()
	if addr == "" {
		var err error
		addr, err = started()
		if errors.Is(err, errMissing) {
			SkipLoudly(t, err.Error())
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	err := answers(t.Context(), addr)
	if err == nil { // the broker of .ci/test may have opened its port only now
		ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
		defer cancel()
		err = ready(ctx, addr)
	}
	if err != nil {
		t.Fatalf("%v (from %s)", err, source)
	}
	return addr
}

// named is the cluster that the environment names, "" if none, and where its address comes from.
func named() (addr, source string) {
	for _, env := range []string{Env, SharedEnv} {
		if addr := os.Getenv(env); addr != "" {
			return addr, "the environment variable " + env
		}
	}
	return "", ".ci/kafka"
}

// SkipLoudly skips a test for want of something; with CI=true, where everything is to run, that is a failure.
func SkipLoudly(t testing.TB, why string) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatal("not skipped, because CI=true: " + why)
	}
	t.Skip("SKIPPED: " + why)
}

// Python returns the interpreter that WEIR_TEST_PYTHON names, or skips a test that needs the given packages. It puts
// the test in the tier of `make integration`.
func Python(t testing.TB, packages string) string {
	t.Helper()
	tier.Integration(t)
	python := os.Getenv("WEIR_TEST_PYTHON")
	if python == "" {
		SkipLoudly(t, "set WEIR_TEST_PYTHON to a Python with "+packages)
	}
	return python
}

var serial atomic.Int64

// Unique returns a name for topics, groups or transactional ids that no other test uses, nor an earlier run.
func Unique(name string) string {
	return fmt.Sprintf("%s-%d-%d-%d", name, time.Now().UnixMilli(), os.Getpid(), serial.Add(1))
}

func answers(ctx context.Context, addr string) error {
	_, err := client.Probe(ctx, client.Config{Brokers: strings.Split(addr, ","), ClientID: "weir-test"})
	return err
}

// Tool is one of Kafka's own tools, such as org.apache.kafka.tools.ConsoleProducer, ready to be run by the test.
func Tool(t testing.TB, class string, args ...string) *exec.Cmd {
	t.Helper()
	return Command(t, append([]string{"tool", class}, args...)...)
}

// Command is .ci/kafka with arguments, ready to be run by the test.
func Command(t testing.TB, args ...string) *exec.Cmd {
	t.Helper()
	tier.Integration(t)
	script, err := runnable()
	if errors.Is(err, errMissing) {
		SkipLoudly(t, err.Error())
	}
	if err != nil {
		t.Fatal(err)
	}
	return exec.CommandContext(t.Context(), script, args...)
}

// runnable is .ci/kafka, if what it needs is here.
func runnable() (string, error) {
	script, err := script("kafka")
	if err != nil {
		return "", err
	}
	if _, err := exec.LookPath("java"); err != nil {
		return "", fmt.Errorf("%w: Java is missing; install Java 25 and Maven 3.10, "+
			"or use an existing cluster: %s=host:port", errMissing, Env)
	}
	if _, err := exec.LookPath("mvn"); err != nil && !haveJars() {
		return "", fmt.Errorf("%w: Maven is missing (needed to download Kafka); install Maven 3.10, "+
			"or use an existing cluster: %s=host:port", errMissing, Env)
	}
	return script, nil
}

func launch() (string, error) {
	script, err := runnable()
	if err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	addr, in, err := run(ctx, script, "KAFKA_PORT=0")
	if err != nil {
		return "", err
	}
	held = append(held, in)
	return addr, ready(ctx, addr)
}

// run starts a server by its script, which prints the address. The server ends when its standard input is closed.
func run(ctx context.Context, script string, env ...string) (addr string, stdin io.WriteCloser, err error) {
	cmd := exec.Command(script, "run")
	cmd.Env = append(os.Environ(), env...)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	stdout, err := cmd.StdoutPipe()
	if err != nil {
		return "", nil, err
	}
	if stdin, err = cmd.StdinPipe(); err != nil {
		return "", nil, err
	}
	if err := cmd.Start(); err != nil {
		return "", nil, err
	}
	line := make(chan string, 1)
	go func() {
		s, _ := bufio.NewReader(stdout).ReadString('\n') // without a line the script has failed and said why
		line <- strings.TrimSpace(s)
	}()
	select {
	case addr := <-line:
		if addr == "" {
			return "", nil, fmt.Errorf("%s: %w: %s", script, cmd.Wait(), stderr.String())
		}
		return addr, stdin, nil
	case <-ctx.Done():
		_ = stdin.Close()
		return "", nil, fmt.Errorf("%s did not start within %s", script, startTimeout)
	}
}

// ready waits until the broker, whose port is open, also answers, and coordinates groups: the first that asks for a coordinator makes it
// create the topic that their offsets are in.
func ready(ctx context.Context, addr string) error {
	for {
		err := answers(ctx, addr)
		if err == nil {
			err = coordinates(ctx, addr)
		}
		if err == nil {
			return nil
		}
		if !retry.Pause(ctx, 200*time.Millisecond) {
			return err
		}
	}
}

func coordinates(ctx context.Context, addr string) error {
	cl, err := kgo.NewClient(kgo.SeedBrokers(addr))
	if err != nil {
		return err
	}
	defer cl.Close()
	_, err = kadm.NewClient(cl).FetchOffsets(ctx, "ready")
	return err
}
