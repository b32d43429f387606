// SPDX-License-Identifier: Apache-2.0

// Connects to VARVE_ADDRESS, with TLS if VARVE_CA is set, and with a login if VARVE_USER is set too.
package main

import (
	"context"
	"encoding/base64"
	"log"
	"os"
	"strings"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/metadata"
	varvev1 "varve/v1"
)

const retries = `{"methodConfig": [{
	"name": [{"service": "varve.v1.PubSubService"}],
	"retryPolicy": {"maxAttempts": 5, "initialBackoff": "1s", "maxBackoff": "10s", "backoffMultiplier": 2,
		"retryableStatusCodes": ["UNAVAILABLE", "RESOURCE_EXHAUSTED"]}}]}`

func main() {
	log.SetFlags(0)
	if len(os.Args) != 4 || (os.Args[1] != "publish" && os.Args[1] != "consume") {
		log.Fatal("usage: go run . publish TOPIC FILE, or go run . consume TOPIC GROUP")
	}
	address := os.Getenv("VARVE_ADDRESS")
	if address == "" {
		address = "localhost:7171"
	}
	// Old releases of gRPC lack the successors of WithInsecure and Dial: insecure.NewCredentials and NewClient.
	ctx, transport := context.Background(), grpc.WithInsecure()
	if ca := os.Getenv("VARVE_CA"); ca != "" {
		transport = grpc.WithTransportCredentials(must(credentials.NewClientTLSFromFile(ca, "")))
		if user := os.Getenv("VARVE_USER"); user != "" {
			login := base64.StdEncoding.EncodeToString([]byte(user + ":" + password()))
			ctx = metadata.AppendToOutgoingContext(ctx, "authorization", "Basic "+login)
		}
	}
	varve := varvev1.NewPubSubServiceClient(must(grpc.Dial(address, transport, grpc.WithDefaultServiceConfig(retries))))
	if os.Args[1] == "publish" {
		publish(ctx, varve, os.Args[2], os.Args[3])
	} else {
		consume(ctx, varve, os.Args[2], os.Args[3])
	}
}

func password() string {
	if file := os.Getenv("VARVE_PASSWORD_FILE"); file != "" {
		line, _, _ := strings.Cut(string(must(os.ReadFile(file))), "\n")
		return strings.TrimSuffix(line, "\r")
	}
	return os.Getenv("VARVE_PASSWORD")
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}
