// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.load;

import com.sun.tools.attach.VirtualMachine;
import io.varve.tools.Program;
import java.lang.management.ManagementFactory;
import java.util.HashMap;
import java.util.Map;
import java.util.Scanner;
import javax.management.MBeanServerConnection;
import javax.management.ObjectName;
import javax.management.remote.JMXConnectorFactory;
import javax.management.remote.JMXServiceURL;

/**
 * Answers each line of process ids with the heap bytes that these JVMs have allocated, including their ended threads.
 * It starts their local management agents, so they need no options.
 */
final class AllocatedBytes {
    private final Map<String, MBeanServerConnection> connections = new HashMap<>();

    private AllocatedBytes() {}

    public static void main(String[] args) {
        Program.run(() -> Program.serve(new AllocatedBytes()::sum));
    }

    private long sum(String pids) throws Exception {
        ObjectName threads = new ObjectName(ManagementFactory.THREAD_MXBEAN_NAME);
        long bytes = 0;
        for (Scanner words = new Scanner(pids); words.hasNext(); ) {
            bytes += (Long) connection(words.next()).getAttribute(threads, "TotalThreadAllocatedBytes");
        }
        return bytes;
    }

    @SuppressWarnings("BanJNDI") // The address is that of a local JVM which the benchmark has started.
    private MBeanServerConnection connection(String pid) throws Exception {
        MBeanServerConnection connection = connections.get(pid);
        if (connection == null) {
            VirtualMachine jvm = VirtualMachine.attach(pid);
            JMXServiceURL address = new JMXServiceURL(jvm.startLocalManagementAgent());
            jvm.detach();
            connection = JMXConnectorFactory.connect(address).getMBeanServerConnection();
            connections.put(pid, connection);
        }
        return connection;
    }
}
