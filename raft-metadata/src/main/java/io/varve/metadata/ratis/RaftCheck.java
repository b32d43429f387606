// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import io.varve.metadata.VoterSet;
import io.varve.metadata.ratis.RaftStartException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;

/** Applies the checks of a voter's start to a Raft directory, without a lock and without changing a file. <i>Confined to one thread.</i> */
public final class RaftCheck {
    private static final String REPAIRED = "the next start repairs it";

    private final Path directory;
    private final List<Finding> findings = new ArrayList<>();
    private final List<Long> fileSizes = new ArrayList<>();
    private String remedy = remedy("NODE");

    /** A finding is harmless, is repaired by the next start, or costs the vote. */
    public enum Severity {
        NOTE,
        REBUILT,
        DAMAGED
    }

    /** One problem of a file. */
    public record Finding(Path file, Severity severity, String problem, String remedy) {}

    /** The problems of a directory, and the size of each file that was read. */
    public record Result(List<Finding> findings, List<Long> fileSizes) {}

    private interface Step {
        void run() throws IOException;
    }

    private RaftCheck(Path directory) {
        this.directory = directory;
    }

    /** Returns whether this is a Raft directory, even a damaged one. */
    public static boolean isRaftDirectory(Path path) {
        return !Files.exists(path.resolve("logs"))
                && !Files.exists(path.resolve("catalogue"))
                && (Files.exists(path.resolve(IdentityFile.NAME)) || RaftDirectory.hasStarted(path));
    }

    /** Returns whether a start failed because files of this voter are corrupt, missing or unreadable. */
    public static boolean isDamage(Path directory, Throwable failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof RaftStartException known
                    && (known.kind() == Kind.DAMAGED || known.kind() == Kind.DISK_LOST)) {
                return !RaftRecovery.isInterrupted(directory);
            }
            // Java reports EIO only by its text.
            if (cause instanceof IOException
                    && String.valueOf(cause.getMessage()).endsWith("Input/output error")) {
                return true;
            }
        }
        return false;
    }

    /** Returns how a voter with damaged files gets a vote again. */
    public static String remedy(String nodeId) {
        return "the node keeps its partitions, and votes again after varve quorum replace " + nodeId
                + "; if the other voters are not a majority, see docs/operations/metadata-quorum.md";
    }

    public static Result run(Path directory) throws IOException {
        RaftCheck raft = new RaftCheck(directory);
        raft.step(directory.resolve(IdentityFile.NAME), raft::checkAll);
        return new Result(raft.findings, raft.fileSizes);
    }

    private void checkAll() throws IOException {
        RaftFormat format = IdentityFile.read(directory)
                .orElseThrow(() -> RaftFiles.damaged(directory.resolve(IdentityFile.NAME), "it is missing"));
        remedy = remedy(Integer.toString(format.identity().nodeId()));
        step(directory.resolve(VoterFile.NAME), () -> VoterFile.read(directory));
        if (!format.votes()) {
            return; // A former voter's log is not used.
        }
        RaftDirectory opened = RaftDirectory.inspect(directory, format);
        step(directory.resolve(KnownIncarnations.NAME), () -> KnownIncarnations.open(directory));
        step(directory.resolve(RaftDirectory.INCARNATION), opened::incarnation);
        if (RaftRecovery.isInterrupted(directory)) {
            report(directory, Severity.NOTE, "a recovery was interrupted", "run varve node recover-quorum again");
        } else if (opened.isEmptied()) {
            report(directory, Severity.NOTE, "a rebuild was interrupted", "the next start repeats it");
        } else if (opened.isEstablished() || Files.exists(opened.current().resolve(TermFile.NAME))) {
            step(opened.current(), () -> checkLog(opened));
            step(opened.current().resolve(TermFile.NAME), () -> checkTerm(opened));
            step(opened.current().resolve(RaftRebuild.CONFIGURATION), () -> checkConfiguration(opened));
        }
    }

    private void checkLog(RaftDirectory opened) throws IOException {
        LogTailCheck log = new LogTailCheck(opened, RatisProperties.MAX_ENTRY_BYTES);
        log.inspect();
        for (LogSegmentFile segment : LogSegmentFile.in(opened.current())) {
            fileSizes.add(Files.size(segment.file()));
        }
        for (Path snapshot : log.badSnapshots()) {
            report(
                    snapshot,
                    Severity.REBUILT,
                    "the snapshot is damaged or incomplete",
                    "the next start uses the log instead");
        }
        Path group = opened.current().resolveSibling("");
        try {
            RaftFiles.read(group, AppliedMark.NAME);
        } catch (RaftStartException e) {
            report(group.resolve(AppliedMark.NAME), Severity.REBUILT, "the file is damaged", REPAIRED);
        }
    }

    private void checkTerm(RaftDirectory opened) throws IOException {
        if (reportsEmptied(opened.current().resolve(TermFile.NAME))) {
            return;
        }
        TermFile file = new TermFile(opened.current());
        long term = requireTerm(opened, file);
        if (term < file.marked()) {
            String problem = "it has term " + term + ", but this voter has reached term " + file.marked();
            report(opened.current().resolve(TermFile.NAME), Severity.REBUILT, problem, REPAIRED);
        }
    }

    private void checkConfiguration(RaftDirectory opened) throws IOException {
        if (!reportsEmptied(opened.current().resolve(RaftRebuild.CONFIGURATION))) {
            requireConfiguration(opened);
        }
    }

    private boolean reportsEmptied(Path file) throws IOException {
        boolean emptied = isEmptied(file);
        if (emptied) {
            report(file, Severity.REBUILT, "a failed write has left it empty", REPAIRED);
        }
        return emptied;
    }

    /** Releases up to 0.6.0 left Ratis' small files like this on a full disk. */
    private static boolean isEmptied(Path file) throws IOException {
        return Files.exists(file) && Files.size(file) == 0;
    }

    /** Returns the term of the last entry in the log, or 0. */
    private static long logTerm(RaftDirectory opened) throws IOException {
        long term = 0;
        for (LogSegmentFile segment : LogSegmentFile.in(opened.current())) {
            for (LogEntryProto entry : SegmentScan.entries(segment, RatisProperties.MAX_ENTRY_BYTES)) {
                term = entry.getTerm();
            }
        }
        return term;
    }

    /** Checks the files that Ratis keeps without a checksum. It restores those that were emptied, and a term that was lowered. */
    static void beforeStart(RaftDirectory opened) throws IOException {
        TermFile file = new TermFile(opened.current());
        if (isEmptied(opened.current().resolve(TermFile.NAME))) {
            file.replaceEmptied(logTerm(opened), opened.voterName());
        }
        // A configuration that is newer than the stored voters is still in the log.
        Path configuration = opened.current().resolve(RaftRebuild.CONFIGURATION);
        if (isEmptied(configuration) && opened.voters().isKnown()) {
            new RaftRebuild(opened).writeVoters(opened.voters());
        } else if (isEmptied(configuration)) {
            Files.delete(configuration);
        }
        requireTerm(opened, file);
        requireConfiguration(opened);
        file.raiseTo(file.marked(), opened.voterName());
    }

    private static long requireTerm(RaftDirectory opened, TermFile file) throws IOException {
        return file.term()
                .orElseThrow(() -> RaftFiles.damaged(opened.current().resolve(TermFile.NAME), "it is missing"));
    }

    /** The file {@code voters} has a checksum, and differs from Ratis' configuration only if it describes another entry. */
    private static void requireConfiguration(RaftDirectory opened) throws IOException {
        Path file = opened.current().resolve(RaftRebuild.CONFIGURATION);
        if (!Files.exists(file)) {
            return;
        }
        try {
            LogEntryProto entry = LogEntryProto.parseFrom(Files.readAllBytes(file));
            VoterSet stored = VoterPeers.set(entry.getIndex(), entry.getConfigurationEntry());
            if (stored.voters().isEmpty()
                    || (stored.index() == opened.voters().index()
                            && !peers(stored).equals(peers(opened.voters())))) {
                throw RaftFiles.damaged(
                        file, "it names the voters " + peers(stored) + ", not " + peers(opened.voters()));
            }
        } catch (InvalidProtocolBufferException | IllegalArgumentException e) {
            throw RaftFiles.damaged(file, "it is not a list of voters");
        }
    }

    private static Set<String> peers(VoterSet set) {
        return set.voters().stream()
                .map(voter -> voter.name() + "@" + voter.raft())
                .collect(Collectors.toSet());
    }

    private void step(Path file, Step step) throws IOException {
        if (Files.isRegularFile(file)) {
            fileSizes.add(Files.size(file));
        }
        try {
            step.run();
        } catch (RaftStartException e) {
            report(file, Severity.DAMAGED, String.valueOf(e.getMessage()).replace(file + " is damaged: ", ""), remedy);
        } catch (IOException e) {
            if (!isDamage(directory, e)) {
                throw e;
            }
            report(file, Severity.DAMAGED, "it cannot be read: " + e.getMessage(), remedy);
        }
    }

    private void report(Path file, Severity severity, String problem, String advice) {
        findings.add(new Finding(file, severity, problem, advice));
    }
}
