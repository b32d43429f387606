// SPDX-License-Identifier: Apache-2.0
package io.varve.tools.stall;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.Method;
import com.sun.jdi.ThreadReference;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.EventRequest;
import io.varve.tools.Program;
import java.util.Objects;

/**
 * Suspends one thread of the JVM with this debug port on loopback, prints its name, and resumes it when the input ends.
 * {@code SuspendThread PORT PATTERN} chooses the thread by name, and {@code SuspendThread PORT CLASS METHOD} takes the
 * next one that enters the method.
 */
public final class SuspendThread {
    private static final long WAIT_MILLIS = 30_000;

    private SuspendThread() {}

    public static void main(String[] args) {
        Program.run(() -> {
            var connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                    .filter(one -> one.name().equals("com.sun.jdi.SocketAttach"))
                    .findFirst()
                    .orElseThrow();
            var arguments = connector.defaultArguments();
            Objects.requireNonNull(arguments.get("hostname")).setValue("127.0.0.1");
            Objects.requireNonNull(arguments.get("port")).setValue(args[0]);
            VirtualMachine node = connector.attach(arguments);
            ThreadReference thread = args.length == 2 ? byName(node, args[1]) : inMethod(node, args[1], args[2]);
            System.out.println("suspended " + thread.name());
            System.in.readAllBytes();
            node.dispose();
        });
    }

    private static ThreadReference byName(VirtualMachine node, String pattern) {
        ThreadReference thread = node.allThreads().stream()
                .filter(one -> one.name().matches(pattern))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the node has no thread " + pattern));
        thread.suspend();
        return thread;
    }

    private static ThreadReference inMethod(VirtualMachine node, String type, String name) throws InterruptedException {
        Method method = node.classesByName(type).stream()
                .flatMap(found -> found.methodsByName(name).stream())
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("the node has no method " + type + "." + name));
        var request = node.eventRequestManager().createBreakpointRequest(method.location());
        request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
        request.addCountFilter(1);
        request.enable();
        while (true) {
            EventSet events = node.eventQueue().remove(WAIT_MILLIS);
            if (events == null) {
                throw new IllegalStateException("no thread entered " + method + " within " + WAIT_MILLIS + " ms");
            }
            if (events.eventIterator().next() instanceof BreakpointEvent hit) {
                request.disable();
                return hit.thread();
            }
        }
    }
}
