// SPDX-License-Identifier: Apache-2.0
package io.varve.spring;

import java.util.function.BooleanSupplier;
import org.slf4j.LoggerFactory;

/**
 * Keeps an application without a web server running until it is interrupted, because the client's threads are daemons.
 * If nothing else is left to run, it ends the JVM with a status that shows the failure, instead of 0.
 */
final class KeepAlive extends Thread {
    private final BooleanSupplier haveAllFailed;

    KeepAlive(BooleanSupplier haveAllFailed) {
        super("varve-keep-alive");
        this.haveAllFailed = haveAllFailed;
        setDaemon(false);
    }

    @Override
    public void run() {
        try {
            while (!haveAllFailed.getAsBoolean() || !isLastThread()) {
                Thread.sleep(1_000);
            }
        } catch (InterruptedException stopped) {
            return;
        }
        LoggerFactory.getLogger(VarveListeners.class)
                .error("the application exits, because all its listeners have failed");
        System.exit(1);
    }

    /** DestroyJavaVM is the thread that waits for the others after the main method has returned. */
    private boolean isLastThread() {
        return Thread.getAllStackTraces().keySet().stream()
                .allMatch(thread ->
                        thread == this || thread.isDaemon() || thread.getName().equals("DestroyJavaVM"));
    }
}
