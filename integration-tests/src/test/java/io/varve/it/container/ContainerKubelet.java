// SPDX-License-Identifier: Apache-2.0
package io.varve.it.container;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.it.process.Commands;
import java.io.IOException;
import java.net.http.HttpClient;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Stands in for the scheduler and the kubelet: runs each pod of the namespace as a container, reports its status, and
 * completes its deletion. It restarts no container and runs only readiness probes. <i>Thread-safe.</i>
 */
final class ContainerKubelet implements AutoCloseable {
    private final ControlPlane kubernetes;
    private final Path volumes;
    private final HttpClient probes;
    private final ScheduledThreadPoolExecutor threads = new ScheduledThreadPoolExecutor(8);
    private final Map<String, Worker> workers = new ConcurrentHashMap<>();
    private final Set<String> down = ConcurrentHashMap.newKeySet();
    private final Set<String> readyNodes = ConcurrentHashMap.newKeySet();
    private final List<Stop> stops = new CopyOnWriteArrayList<>();
    private volatile String lastFailure = ""; // volatile: written by workers, read by the test

    /** Kubernetes deleted the pod of a running node while this many other nodes were ready. */
    record Stop(String pod, int otherReadyNodes) {}

    /** @param probes trusts the certificates of the nodes */
    ContainerKubelet(ControlPlane kubernetes, Path volumes, HttpClient probes) {
        this.kubernetes = kubernetes;
        this.volumes = volumes;
        this.probes = probes;
        repeat(() -> {
            for (JsonNode pod : kubernetes.get("pods").path("items")) {
                Worker known = workers.get(PodContainer.idOf(pod));
                if (known == null) {
                    Worker worker = new Worker(pod);
                    workers.put(PodContainer.idOf(pod), worker);
                    repeat(worker::reconcile);
                } else {
                    known.pod = pod;
                }
            }
        });
    }

    /** Kills the pod's container, and keeps every pod of that name from starting until {@link #repair}. */
    void breakDown(String pod) {
        down.add(pod);
    }

    void repair(String pod) {
        down.remove(pod);
    }

    /** Gives the running containers of the pod the current contents of their secrets. */
    void refreshSecrets(String pod) throws IOException, InterruptedException {
        for (Worker worker : workers.values()) {
            PodContainer container = worker.container;
            if (worker.name.equals(pod) && container != null) {
                container.refreshSecrets();
            }
        }
    }

    List<Stop> stops() {
        return List.copyOf(stops);
    }

    /** Returns the logs of all containers, past and present, whose pod's name has this prefix. */
    String logs(String prefix) throws IOException {
        StringBuilder logs = new StringBuilder();
        for (Map.Entry<String, Worker> worker : workers.entrySet()) {
            if (worker.getKey().startsWith(prefix)) {
                // A pod may have no init container, or may not have started its containers.
                String script =
                        "for id in $0-init $0; do docker logs --tail=25 $id 2>&1 | grep -v 'No such container'; done; true";
                logs.append(Commands.run(List.of("bash", "-c", script, worker.getKey())));
            }
        }
        return logs.toString();
    }

    /** Calls that lose a race with Kubernetes fail and are repeated, so this matters only when a test is stuck. */
    String lastFailure() {
        return lastFailure;
    }

    private interface Task {
        void run() throws IOException, InterruptedException;
    }

    private void repeat(Task task) {
        Runnable guarded = () -> {
            try {
                task.run();
            } catch (IOException | RuntimeException e) {
                lastFailure = e.toString();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        };
        var unused = threads.scheduleWithFixedDelay(guarded, 0, 1, TimeUnit.SECONDS);
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }

    private final class Worker {
        private final String name;
        private final boolean isNode;
        private volatile JsonNode pod; // volatile: replaced by the thread that lists pods
        private volatile @Nullable PodContainer container; // volatile: read by the test
        private boolean runs;
        private boolean isFinished;
        private String reported = "";

        Worker(JsonNode pod) {
            this.pod = pod;
            this.name = pod.at("/metadata/name").asText();
            this.isNode = pod.at("/spec/subdomain").isTextual();
        }

        void reconcile() throws IOException, InterruptedException {
            PodContainer started = container;
            if (isFinished) {
                return;
            }
            if (pod.at("/metadata/deletionTimestamp").isTextual()) {
                terminate(started);
            } else if (down.contains(name)) {
                if (started != null && runs) {
                    stop(started, 0);
                    report("Running", "waiting", false);
                }
            } else if (started == null) {
                // Kubernetes deletes a pod that is bound to no machine without waiting for a kubelet.
                Map<String, ?> binding =
                        Map.of("metadata", Map.of("name", name), "target", Map.of("name", PodContainer.machineOf(pod)));
                kubernetes.call("POST", "pods/" + name + "/binding", binding);
                report("Running", "running", false);
                started = new PodContainer(kubernetes, pod, volumes);
                started.start();
                container = started;
                runs = true;
            } else if (pod.at("/spec/restartPolicy").asText().equals("Never")) {
                report(started.awaitSuccess() ? "Succeeded" : "Failed", "terminated", false);
                isFinished = true;
            } else if (runs) {
                report("Running", "running", started.isReady(probes, failure -> lastFailure = name + ": " + failure));
            }
        }

        private void terminate(@Nullable PodContainer started) throws IOException, InterruptedException {
            if (started != null && runs) {
                if (isNode) {
                    readyNodes.remove(name);
                    stops.add(new Stop(name, readyNodes.size()));
                }
                stop(started, pod.at("/spec/terminationGracePeriodSeconds").asInt());
            }
            Map<String, String> same = Map.of("uid", pod.at("/metadata/uid").asText());
            isFinished = true;
            kubernetes.call("DELETE", "pods/" + name, Map.of("gracePeriodSeconds", 0, "preconditions", same));
        }

        private void stop(PodContainer started, int graceSeconds) throws IOException {
            started.stop(graceSeconds);
            runs = false;
        }

        private void report(String phase, String state, boolean isReady) throws IOException, InterruptedException {
            if (reported.equals(phase + state + isReady)) {
                return;
            }
            if (isNode && isReady) {
                readyNodes.add(name);
            } else {
                readyNodes.remove(name);
            }
            String now = Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
            Map<String, ?> status = Map.of(
                    "phase",
                    phase,
                    "conditions",
                    List.of(Map.of("type", "Ready", "status", isReady ? "True" : "False", "lastTransitionTime", now)),
                    "containerStatuses",
                    List.of(Map.of("name", "varve", "ready", isReady, "state", Map.of(state, Map.of()))));
            kubernetes.call("PATCH", "pods/" + name + "/status", Map.of("status", status));
            reported = phase + state + isReady;
        }
    }
}
