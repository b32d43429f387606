// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.node;

import io.varve.metadata.command.CommandBody.RegisterBroker;
import io.varve.metadata.image.BrokerImage;
import io.varve.metadata.image.FeatureRange;
import io.varve.metadata.image.ReplicaId;
import io.varve.node.registration.BrokerEpochs;
import io.varve.replication.link.LinkSettings;
import io.varve.replication.producer.ProducerMemory;
import io.varve.simulation.check.Stop;
import io.varve.simulation.engine.NodeProcess;
import io.varve.simulation.engine.SimRandom;
import io.varve.simulation.mirror.SourceCluster;
import io.varve.simulation.tiering.TierChecks;
import io.varve.storage.DataDirectory;
import io.varve.storage.DirectoryIdentity;
import io.varve.storage.LogException;
import io.varve.storage.LogId;
import io.varve.storage.testkit.SimFs;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The machine of one node: its disk, its clock, its power, and the process that runs on it, or none. Lasts as long as the simulation. */
public final class SimHost {
    static final Path DATA = Path.of("/data");
    private static final long JITTER_NANOS = 50_000_000L;

    private final int nodeId;
    private final NodeWorld world;
    private final NodeProcess process;
    private final SimRandom random;
    private final DiskPace pace;
    private final ClientDoor clientDoor = new ClientDoor();
    private final boolean upgraded; // before the run began
    private final Map<String, Long> repairCounts = new TreeMap<>();
    private SimFs disk;
    private int disks;
    private @Nullable RunningNode running;
    private int diskProcess;
    private boolean exiting;
    private boolean exitClean;
    private long starts;
    private long truncations;
    private long creditWaits;
    private long busy;
    private boolean ioFaults;
    private boolean rot;

    /** The logs whose active segment was damaged since their last recovery, which may therefore end earlier without knowing it (H9). */
    final Set<LogId> damagedEnds = new TreeSet<>();

    private @Nullable SimFs remembered;
    private long rememberedEpoch;
    private Stop left = Stop.CLEAN;
    private long diskLostBy; // the last process on the disk that was lost
    private long metadataDelayNanos;
    private boolean absent;
    private boolean nextRelease;
    private @Nullable SourceCluster source;
    private @Nullable TierChecks tiers;

    SimHost(int nodeId, NodeWorld world, NodeProcess process) {
        this.nodeId = nodeId;
        this.world = world;
        this.process = process;
        this.random = world.random().stream("host", nodeId);
        this.pace = new DiskPace(world.scheduler());
        this.disk = newDisk();
        this.upgraded = world.plan().shape().mqtt()
                || world.plan().shape().healing()
                || world.plan().shape().mirroring()
                || world.plan().shape().tiering()
                || world.plan().shape().stalls()
                || world.plan().shape().damage()
                || world.random().stream("release").nextInt(4) > 0;
    }

    private SimFs newDisk() {
        SimRandom chance = random.stream("disk", ++disks);
        SimFs fresh = new SimFs(chance.nextLong());
        fresh.allowShortWrites(chance.nextBoolean());
        UUID directoryId = new UUID(chance.nextLong(), nodeId);
        try {
            DataDirectory.format(
                    fresh,
                    DATA,
                    new DirectoryIdentity(world.clusterId(), nodeId, directoryId, DirectoryIdentity.FORMAT_VERSION));
        } catch (LogException e) {
            throw new IllegalStateException("a new disk cannot be formatted", e);
        }
        return fresh;
    }

    int nodeId() {
        return nodeId;
    }

    NodeProcess process() {
        return process;
    }

    DiskPace pace() {
        return pace;
    }

    /** Returns the memory of a new process. */
    ProducerMemory newProducerMemory() {
        return TightLimits.producerMemory(world.plan());
    }

    SimRandom random() {
        return random;
    }

    /** Its processes can mirror this cluster. */
    void connect(SourceCluster cluster) {
        source = cluster;
    }

    SourceCluster source() {
        return Objects.requireNonNull(source);
    }

    /** Its processes use the bucket that these checks watch. */
    void connect(TierChecks checks) {
        tiers = checks;
    }

    boolean isTiering() {
        return tiers != null;
    }

    TierChecks tiers() {
        return Objects.requireNonNull(tiers);
    }

    ClientDoor clientDoor() {
        return clientDoor;
    }

    SimFs disk() {
        return disk;
    }

    @Nullable
    RunningNode running() {
        return running;
    }

    LinkSettings linkSettings(int peer) {
        LinkSettings.Times times = LinkSettings.DEFAULT.times();
        long jitter = random.stream("jitter", peer).nextLong(JITTER_NANOS);
        return new LinkSettings(times.withJitterNanos(jitter), TightLimits.LINK);
    }

    /** What its process understands: where an upgrade is under way, whatever was not restarted yet is of the release before. */
    FeatureRange features() {
        if (nextRelease) {
            return new FeatureRange(1, FeatureRange.SUPPORTED.max() + 1);
        }

        return upgraded || starts > 1 ? FeatureRange.SUPPORTED : new FeatureRange(1, FeatureRange.BASELINE);
    }

    /** Whether its later processes announce a feature level above the cluster's, as during an upgrade. */
    void installNextRelease(boolean installed) {
        nextRelease = installed;
    }

    /** An absent machine starts no process: it has not been added yet, or it is lost. */
    void setAbsent(boolean isAbsent) {
        absent = isAbsent;
    }

    boolean isAbsent() {
        return absent;
    }

    /** How much later, on average, its process learns of the metadata. */
    long metadataDelayNanos() {
        return metadataDelayNanos;
    }

    void delayMetadata(long nanos) {
        metadataDelayNanos = nanos;
    }

    /** Its disk does not do what it is asked, for as long as the process lives that is there now. */
    void noteIoFault() {
        ioFaults = true;
    }

    /** Whether some bit of its disk is, or was, not what was written. */
    boolean hasRot() {
        return rot;
    }

    /** Flips a bit of a file that is not written any more; false if there is none. */
    boolean rot(long which) {
        List<Path> candidates = rotting();
        if (candidates.isEmpty()) {
            return false;
        }
        Path file = candidates.get((int) (which % candidates.size()));
        long bits = 8L * disk.contents(file).length;
        disk.flipBit(file, which * 7919 % bits);
        noteRot();
        return true;
    }

    void noteRot() {
        rot = true;
        if (running != null) {
            running.repair.beginScrub();
        }
    }

    /** Of logs, all but the newest segments; what was made of them, too. */
    private List<Path> rotting() {
        Map<Path, String> newest = new TreeMap<>();
        List<Path> all = disk.files().keySet().stream()
                .filter(path -> path.startsWith(DATA.resolve("logs")) && disk.contents(path).length > 0)
                .sorted()
                .toList();
        for (Path path : all) {
            if (path.toString().endsWith(".log")) {
                newest.merge(folder(path), segment(path), (a, b) -> a.compareTo(b) > 0 ? a : b);
            }
        }
        return all.stream()
                .filter(path -> folder(path).toString().indexOf('.') < 0
                        && segment(path).compareTo(newest.getOrDefault(folder(path), "")) < 0)
                .toList();
    }

    private static Path folder(Path file) {
        return Objects.requireNonNull(file.getParent());
    }

    private static String segment(Path file) {
        String name = String.valueOf(file.getFileName());
        int dot = name.indexOf('.');
        return dot < 0 ? "~" : name.substring(0, dot);
    }

    void countRepair(String what, long amount) {
        repairCounts.merge(what, amount, Long::sum);
    }

    /** Returns the counters of the repairs of all its processes. */
    Map<String, Long> repairCounts() {
        Map<String, Long> all = new TreeMap<>(repairCounts);
        if (running != null) {
            running.repair.count((what, amount) -> all.merge(what, amount, Long::sum));
        }
        return all;
    }

    boolean hasIoFaults() {
        return ioFaults;
    }

    /** A log was cut because it had diverged. */
    void countTruncation() {
        truncations++;
    }

    /** A leader on its node waited for push credit. */
    void countCreditWait() {
        creditWaits++;
    }

    /** A leader on its node was refused, because too much waited somewhere. */
    void countBusy() {
        busy++;
    }

    long creditWaits() {
        return creditWaits;
    }

    long busy() {
        return busy;
    }

    long truncations() {
        return truncations;
    }

    long starts() {
        return starts;
    }

    /** Starts its process, unless there is one. If its disk does not let it start, it ends again at once. */
    void boot() {
        if (process.alive() || absent) {
            return;
        }
        process.start();
        starts++;
        exiting = false;
        world.events().started(nodeId, incarnation());
        disk.clearFaults();
        ioFaults = false;
        try {
            RunningNode next = new RunningNode(this, world, disk.newProcess());
            diskProcess = disk.process();
            running = next;
            next.start();
        } catch (IOException e) {
            stopping(left);
            process.end(false);
            disk.crash();
        }
    }

    /** The process ends, now: by itself or with the machine's power. */
    void crash(boolean powerLoss) {
        if (!process.alive()) {
            if (powerLoss) {
                process.end(true);
                disk.losePower();
            }
            return;
        }
        end(powerLoss ? Stop.POWER_LOSS : Stop.CRASH);
        if (powerLoss) {
            disk.losePower();
        } else {
            disk.crash();
        }
    }

    private void end(Stop how) {
        RunningNode was = running;
        if (was != null && was.isMarked()) {
            stopping(Stop.CLEAN); // everything is on the disk, whatever ends the process
        } else if (was != null && was.brokerEpoch() == 0) {
            stopping(left); // it never was registered, so the disk is as its predecessor left it
        } else {
            stopping(how);
        }
        running = null;
        process.end(how == Stop.POWER_LOSS);
        if (was != null) {
            was.repair.count(this::countRepair);
            was.release();
        }
    }

    private void stopping(Stop how) {
        left = how;
        world.events().stopping(nodeId, how);
    }

    /** Of the newest process. */
    UUID incarnation() {
        return new UUID(nodeId, process.incarnation());
    }

    /** Ends as soon as the event that runs now is over. */
    void exitSoon(boolean clean) {
        exiting = true;
        exitClean = clean;
        world.scheduler().after(0, "exit", this::exitNow);
    }

    private void exitNow() {
        if (!exiting || !process.alive()) {
            return;
        }
        end(exitClean ? Stop.CLEAN : Stop.CRASH);
        disk.crash();
    }

    /** After each event: whether the disk ended the process in the middle of it. */
    void lookAtDisk() {
        if (running != null && disk.process() != diskProcess) {
            diskProcess = disk.process();
            world.scheduler().after(0, "died in the middle", () -> {
                if (running != null) {
                    end(disk.diedOfPowerLoss() ? Stop.POWER_LOSS : Stop.CRASH);
                }
            });
        }
    }

    /** The machine gets another, empty disk; its process must have ended. */
    void swapDisk() {
        requireStopped();
        stopping(Stop.OTHER_DISK);
        diskLostBy = process.incarnation();
        disk = newDisk();
    }

    /** Whether the controllers do not know yet that its disk is another one. */
    boolean hasUnknownDisk() {
        long registered = world.log()
                .committed()
                .broker(nodeId)
                .map(b -> b.identity().incarnation().getLeastSignificantBits())
                .orElse(0L);
        return diskLostBy > 0 && registered <= diskLostBy;
    }

    /** Whether it ever lost a disk. */
    boolean hasLostDisk() {
        return diskLostBy > 0;
    }

    /** Keeps what is on the disk now, to be put back later. */
    void rememberDisk() {
        remembered = disk.copy(random.nextLong());
        rememberedEpoch = running == null ? Long.MAX_VALUE : running.brokerEpoch();
    }

    /** Whether the image that is kept is of an earlier registration than {@code brokerEpoch}: of the same one, nobody could tell. */
    boolean hasImageBefore(long brokerEpoch) {
        return remembered != null && rememberedEpoch > 0 && rememberedEpoch < brokerEpoch;
    }

    /** The machine's disk is the image that is kept from now on; its process must have ended. */
    void restoreDisk() {
        requireStopped();
        SimFs image = remembered;
        if (image != null) {
            stopping(Stop.OTHER_DISK);
            diskLostBy = process.incarnation();
            disk = image;
            remembered = null;
            disk.losePower(); // an image of a disk has nothing of its cache
        }
    }

    private void requireStopped() {
        if (process.alive()) {
            throw new IllegalStateException("node " + nodeId + " runs");
        }
    }

    /** What a process says first: who it is, and what it found on its disk. */
    RegisterBroker registration(DataDirectory directory, BrokerEpochs epochs, boolean stoppedCleanly)
            throws IOException {
        List<ReplicaId> damaged = directory.logs().values().stream()
                .filter(log -> log.damage().isPresent())
                .map(log -> new ReplicaId(log.id().topicId(), log.id().partition()))
                .toList();
        return new RegisterBroker(
                nodeId,
                new BrokerImage.Identity(directory.identity().directoryId(), incarnation()),
                List.of(),
                "",
                features(),
                epochs.stored(),
                stoppedCleanly,
                damaged);
    }
}
