// SPDX-License-Identifier: Apache-2.0
package io.varve.coordinator;

import io.varve.loop.Loop;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** The {@link ManualLoop loops} of one coordinator. An event fails if it reads the time of another loop, as all code that is confined to one does. */
public final class ManualLoops implements Loop.Factory {
    private final List<ManualLoop> loops = new ArrayList<>();
    private int opened;

    public ManualLoops(int count) {
        AtomicReference<ManualLoop> running = new AtomicReference<>();
        while (loops.size() < count) {
            loops.add(new ManualLoop(running));
        }
    }

    @Override
    public int parallelism() {
        return loops.size();
    }

    @Override
    public Loop open(String name, Runnable endOfTurn, Consumer<Throwable> onFailure) {
        return loops.get(opened++).open(name, endOfTurn, onFailure);
    }

    public ManualLoop get(int index) {
        return loops.get(index);
    }

    /** Moves all clocks, and runs what is due. */
    public void advance(long millis) {
        loops.forEach(loop -> loop.moveClock(millis));
        runUntilIdle();
    }

    public void runUntilIdle() {
        while (loops.stream().anyMatch(ManualLoop::hasEvents)) {
            loops.forEach(ManualLoop::runUntilIdle);
        }
    }

    /** See {@link ManualLoop#jumpClock}. */
    public void jumpClock(long millis) {
        loops.forEach(loop -> loop.jumpClock(millis));
    }
}
