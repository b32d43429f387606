// SPDX-License-Identifier: Apache-2.0
package io.varve.node.debug;

import io.varve.storage.LogId;
import io.varve.storage.directory.LogCopy;
import io.varve.storage.directory.MergedLog;
import io.varve.storage.file.RealFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Prints one topic from the storage directories of one or more nodes, each record once. Only reads. <i>Confined to one thread.</i> */
public final class TopicDump {
    private final RecordDump records;
    private final Map<Path, LogCopy.Directory> directories = new HashMap<>();

    public TopicDump(RecordDump records) {
        this.records = records;
    }

    /** Returns one line for each range of offsets that could not be read. */
    public List<String> print(StoredTopic topic) throws IOException {
        List<String> lost = new ArrayList<>();
        String name = topic.known() == null ? null : topic.label();
        for (List<StoredLog> logs : topic.copies().values()) {
            LogId id = logs.get(0).id();
            List<LogCopy> copies = new ArrayList<>();
            List<LogCopy> strays = new ArrayList<>();
            for (StoredLog log : logs) {
                (log.isStray() ? strays : copies).add(directory(log).read(id, log.folder()));
            }
            MergedLog log = new MergedLog(copies, strays);
            records.print(new RecordDump.Origin(id.toString(), name, id.partition()), log::read, log.logStartOffset());
            String others = logs.size() == 1
                    ? ""
                    : log.isCompacted()
                            ? ", and no other copy has them without the risk that deleted keys return; dump another copy alone to see its records"
                            : " or from another copy";
            log.missing()
                    .forEach(range -> lost.add("partition %d: %s could not be read from %s%s"
                            .formatted(id.partition(), range, log.folder(), others)));
        }
        return lost;
    }

    private LogCopy.Directory directory(StoredLog log) throws IOException {
        LogCopy.Directory known = directories.get(log.directory());
        if (known == null) {
            known = new LogCopy.Directory(new RealFiles(), log.directory());
            directories.put(log.directory(), known);
        }
        return known;
    }
}
