// SPDX-License-Identifier: Apache-2.0

// The round trip of dev/interop/mqtt-clients with Paho for Go, which finds the CA in SSL_CERT_FILE.
package main

import (
	"fmt"
	"log"
	"os"
	"strings"

	mqtt "github.com/eclipse/paho.mqtt.golang"
)

func await(token mqtt.Token) {
	if token.Wait(); token.Error() != nil {
		log.Fatal(token.Error())
	}
}

func main() {
	url, topic := os.Args[1], os.Args[3]
	options := mqtt.NewClientOptions().AddBroker(url)
	if os.Getenv("MQTT_USER") != "" {
		// By default, it repeats a refused CONNECT in MQTT 3.1, and reports only the second refusal.
		options.SetProtocolVersion(4)
	}
	client := mqtt.NewClient(options.SetUsername(os.Getenv("MQTT_USER")).SetPassword(os.Getenv("MQTT_PASSWORD")))
	await(client.Connect())
	received := make(chan mqtt.Message, 3)
	await(client.Subscribe(topic, 2, func(_ mqtt.Client, message mqtt.Message) { received <- message }))
	for qos, size := range []int{1, 300, 90000} {
		await(client.Publish(topic, byte(qos), false, strings.Repeat("x", size)))
		message := <-received
		fmt.Println(message.Qos(), len(message.Payload()))
	}
	client.Disconnect(1000)
}
