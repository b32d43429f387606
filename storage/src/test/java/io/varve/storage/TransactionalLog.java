// SPDX-License-Identifier: Apache-2.0
package io.varve.storage;

import io.varve.loop.Ages;
import io.varve.record.BatchBuilder;
import io.varve.record.BatchCodec;
import io.varve.record.BatchHeader;
import io.varve.record.TransactionMarker;
import io.varve.storage.testkit.SimFs;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.LongStream;

/** A compacted log on a simulated disk, with transactions in it. */
final class TransactionalLog {
    static final long RETENTION_MILLIS = 1000;
    private static final LogSettings SETTINGS = LogSettings.DEFAULT
            .withSegmentSizeBytes(1000)
            .withCompaction(new CompactionSettings(true, 0, 0, Long.MAX_VALUE, RETENTION_MILLIS));

    final SimFs files = new SimFs(1);
    DataDirectory directory;
    PartitionLog log;

    TransactionalLog() throws LogException {
        directory = Directories.format(files.newProcess(), Directories.ROOT, SETTINGS);
        log = directory.create(Directories.LOG, SETTINGS);
    }

    void reopen() throws Exception {
        directory.close();
        directory = Directories.open(files.newProcess(), Directories.ROOT, SETTINGS);
        log = directory.find(Directories.LOG).orElseThrow();
    }

    /** Appends one batch of {@code KEY=VALUE} records, or {@code KEY} for a tombstone. It is transactional unless the producer id is -1. */
    void send(long producerId, String... records) {
        BatchBuilder builder = new BatchBuilder(BatchCodec.NONE, 1 << 20);
        for (String record : records) {
            String[] parts = record.split("=", -1);
            builder.tryAppend(
                    100,
                    parts[0].getBytes(StandardCharsets.UTF_8),
                    parts.length == 1 ? null : parts[1].getBytes(StandardCharsets.UTF_8),
                    List.of());
        }
        ByteBuffer batch = builder.build();
        if (producerId >= 0) {
            BatchHeader.setProducer(batch, 0, producerId, (short) 0, 0, true);
        }
        append(batch);
    }

    void end(long producerId, boolean commit) {
        append(new TransactionMarker(producerId, (short) 0, commit, 1).encode(200));
    }

    void append(ByteBuffer batch) {
        log.stage(Batches.at(log.stagedEndOffset(), 1, Batches.chunk(batch)));
    }

    /** Seals the log and runs a pass if one is due. The pass is told of no open transaction, so it must find them itself. */
    Optional<CompactionReport> compact(long nowMillis, Long... knownProducers) throws LogException {
        long end = log.writtenEndOffset();
        return compact(new CompactionRequest(
                Ages.at(nowMillis), end, end, Set.of(knownProducers)::contains, CompactionRequest.KEY_MAP_BYTES_MIN));
    }

    Optional<CompactionReport> compact(CompactionRequest request) throws LogException {
        log.roll().join();
        return Keyed.compact(log, request);
    }

    /** Returns every stored record, whatever its outcome. */
    List<String> records() throws LogException {
        return Keyed.text(Keyed.readAll(log));
    }

    List<Long> markerOffsets() throws LogException {
        List<Long> offsets = new ArrayList<>();
        log.replayBatches(0, (batch, at) -> {
            if (BatchHeader.isControl(batch, at)) {
                Objects.requireNonNull(TransactionMarker.decode(batch, at));
                offsets.add(BatchHeader.baseOffset(batch, at));
            }
        });
        return offsets;
    }

    /** Returns the last committed value of each key. Records whose marker is missing do not count. */
    Map<String, String> committedValues() throws LogException {
        Map<Long, List<Long>> pending = new HashMap<>();
        Set<Long> visible = new HashSet<>();
        log.replayBatches(0, (batch, at) -> {
            long producerId = BatchHeader.producerId(batch, at);
            TransactionMarker marker = TransactionMarker.decode(batch, at);
            List<Long> offsets = pending.computeIfAbsent(producerId, id -> new ArrayList<>());
            LongStream.range(BatchHeader.baseOffset(batch, at), BatchHeader.nextOffset(batch, at))
                    .forEach(offsets::add);
            if (producerId < 0 || (marker != null && marker.commit())) {
                visible.addAll(offsets);
            }
            if (producerId < 0 || marker != null) {
                offsets.clear();
            }
        });
        Map<String, String> values = new TreeMap<>();
        for (Keyed record : Keyed.readAll(log)) {
            if (visible.contains(record.offset())) {
                values.compute(record.key(), (key, old) -> record.value());
            }
        }
        return values;
    }
}
