// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import static io.varve.storage.Batches.append;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.varve.storage.IoPool.Step;
import io.varve.storage.testkit.SimFs;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class SteppedIoTest extends LogFixture {
    private static final LogSettings SETTINGS = LogSettings.DEFAULT.withSegmentSizeBytes(400);

    private final ArrayDeque<Runnable> scheduled = new ArrayDeque<>();
    private final List<Step> steps = new ArrayList<>();
    private final StepPool pool = new StepPool((step, run) -> {
        steps.add(step);
        scheduled.add(run);
    });
    private final Directories.Listener listener = new Directories.Listener();

    @BeforeEach
    void openALog() throws Exception {
        DataDirectory.format(files, Directories.ROOT, Directories.IDENTITY);
        directory = openDirectory();
        log = directory.create(Directories.LOG, SETTINGS);
        log.attach(listener);
    }

    @AfterEach
    void abandon() {
        pool.forget();
        directory.abandon();
    }

    private DataDirectory openDirectory() throws LogException {
        return Directories.open(files.newProcess(), Directories.ROOT, SETTINGS, pool);
    }

    private Step step() {
        Step step = steps.get(steps.size() - scheduled.size());
        scheduled.remove().run();
        return step;
    }

    @Test
    void shouldTellOfAGroupThatIsWrittenBeforeItIsFlushed() {
        append(log, 1, "a", "b");
        assertThat(step()).isEqualTo(Step.EPOCH);
        assertThat(listener.heard).isEmpty();
        assertThat(step()).isEqualTo(Step.WRITE);
        assertThat(listener.heard).containsExactly("progress 2 0");
        assertThat(log.stagedBytes()).isPositive();
        assertThat(step()).isEqualTo(Step.FLUSH);
        assertThat(listener.heard).containsExactly("progress 2 0", "progress 2 2");
        assertThat(log.stagedBytes()).isZero();
        assertThat(scheduled).isEmpty();
    }

    @Test
    void shouldTellOnceOfAGroupThatAPoolOfThreadsWritesAndFlushes() throws Exception {
        StepExecutor threads = new StepExecutor();
        SimFs other = new SimFs(2);
        DataDirectory.format(other, Directories.ROOT, Directories.IDENTITY);
        DataDirectory opened = threads.directly(() -> Directories.open(other, Directories.ROOT, SETTINGS, threads));
        log = opened.create(Directories.LOG, SETTINGS);
        log.attach(listener);
        append(log, 1, "a", "b");
        assertThat(threads.step()).isTrue(); // all of it in one task
        assertThat(listener.heard).containsExactly("progress 2 2");
        assertThat(threads.step()).isFalse();
    }

    @Test
    void shouldLetWhatIsStagedWaitForAPendingFlush() {
        append(log, 1, "a");
        step();
        step();
        append(log, 1, "b");
        assertThat(scheduled).hasSize(1);
        assertThat(step()).isEqualTo(Step.FLUSH);
        assertThat(listener.heard).endsWith("progress 1 1");
        assertThat(step()).isEqualTo(Step.WRITE);
        assertThat(step()).isEqualTo(Step.FLUSH);
        assertThat(listener.heard).endsWith("progress 2 1", "progress 2 2");
    }

    @Test
    void shouldLoseNothingButTheUnflushedWhenThePowerGoesBeforeTheFlush() throws Exception {
        append(log, 1, "a");
        step();
        step();
        step();
        append(log, 1, "b");
        step();
        assertThat(log.writtenEndOffset()).isEqualTo(2);
        files.losePower();
        pool.forget();
        directory.abandon();
        scheduled.forEach(Runnable::run); // what is left of the dead process does nothing
        directory = openDirectory();
        log = directory.find(Directories.LOG).orElseThrow();
        assertThat(log.writtenEndOffset()).isBetween(1L, 2L);
    }

    @Test
    void shouldSayWhichStepComesNext() throws Exception {
        log.truncateTo(0);
        assertThat(step()).isEqualTo(Step.CHANGE);
        log.flush();
        assertThat(step()).isEqualTo(Step.FLUSH);
        directory.close();
        scheduled.clear();
        steps.clear();
        directory = openDirectory();
        assertThat(steps).containsExactly(Step.OPEN);
    }

    @Test
    void shouldNeverWaitForAnotherThread() throws Exception {
        append(log, 1, "a", "b", "c");
        directory.checkpoint();
        directory.create(new LogId(Directories.LOG.topicId(), 1), SETTINGS);
        directory.delete(new LogId(Directories.LOG.topicId(), 1));
        directory.close();
        assertThat(listener.heard).endsWith("progress 3 3");
        assertThat(pool.pending()).isZero();
        directory = openDirectory();
        assertThat(directory.find(Directories.LOG).orElseThrow().writtenEndOffset())
                .isEqualTo(3);
        directory.setAside(Directories.LOG);
        assertThat(directory.logs()).isEmpty();
    }

    @Test
    void shouldGoOnAfterAListenerThrewAnError() {
        log.attach(new LogListener() {
            @Override
            public void onProgress(long writtenEndOffset, long flushedEndOffset) {
                log.attach(listener);
                throw new AssertionError("from a listener");
            }

            @Override
            public void onFailure(LogException cause, long writtenEndOffset, long flushedEndOffset) {}
        });
        append(log, 1, "a");
        step();
        assertThatThrownBy(this::step).hasMessage("from a listener");
        step();
        append(log, 1, "b");
        step();
        step();
        assertThat(listener.heard).containsExactly("progress 1 1", "progress 2 1", "progress 2 2");
    }

    @Test
    void shouldAnswerForTheEpochOfAnyOffset() {
        append(log, 1, "a", "b");
        log.assignEpoch(4, 2);
        assertThat(log.epochChain()).isSameAs(log.epochChain()).hasSize(2);
        assertThat(log.lastEpoch()).isEqualTo(4);
        assertThat(List.of(log.epochAt(0), log.epochAt(1), log.epochAt(2), log.epochAt(9)))
                .containsExactly(1, 1, 4, 4);
    }
}
