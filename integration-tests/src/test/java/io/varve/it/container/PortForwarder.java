// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ServerSocket;
import java.net.Socket;

/** Stands in for a load balancer or a node port, in a container. Each argument is PORT:TARGET_HOST:TARGET_PORT. */
final class PortForwarder {
    private PortForwarder() {}

    public static void main(String[] routes) throws IOException {
        for (String route : routes) {
            String[] parts = route.split(":", -1);
            ServerSocket server = new ServerSocket(Integer.parseInt(parts[0]));
            new Thread(() -> serve(server, parts[1], Integer.parseInt(parts[2]))).start();
        }
    }

    private static void serve(ServerSocket server, String host, int port) {
        while (true) {
            try {
                Socket client = server.accept();
                new Thread(() -> forward(client, host, port)).start();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    private static void forward(Socket client, String host, int port) {
        try (client;
                Socket target = new Socket(host, port)) {
            new Thread(() -> copy(client, target)).start();
            copy(target, client);
        } catch (IOException e) {
            System.err.println(host + ":" + port + ": " + e);
        }
    }

    private static void copy(Socket from, Socket to) {
        try (to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException e) {
            // The other direction has closed the connection.
        }
    }
}
