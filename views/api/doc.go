// Package api assembles the view server's HTTP handler from its features. [Deps] describes what a server has, and
// [Deps.Features] hands each feature its part. The routes themselves are in the features' packages, and views/route has
// what they share.
//
// openapi.json is generated from the routes, and a test checks that it is up to date.
package api
