// SPDX-License-Identifier: Apache-2.0
package io.varve.simulation.run;

import io.varve.simulation.engine.FaultPlan;
import io.varve.simulation.engine.FaultPlanner;
import io.varve.simulation.engine.Shape;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Consumer;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The program behind {@code dev/sim}. */
@Command(
        name = "dev/sim",
        description =
                "Runs whole clusters in virtual time, one for each seed, and checks the invariants after every event.",
        footer = {"", "Exit status: 0 passed; 1 a violation, too many exemptions or a missed rare event; 2 wrong usage."
        },
        sortOptions = false,
        mixinStandardHelpOptions = true)
public final class SimMain implements Callable<Integer> {
    private static final int SHRINK_RUNS = 400;

    @Option(names = "--seeds", paramLabel = "N", description = "how many seeds (default: ${DEFAULT-VALUE})")
    private long seeds = 100;

    @Option(names = "--from", paramLabel = "S", description = "the first one (default: ${DEFAULT-VALUE})")
    private long from = 1;

    @Option(names = "--seed", paramLabel = "S", description = "this one only")
    private @Nullable Long seed;

    @Option(names = "--plan", paramLabel = "FILE", description = "a schedule that was saved, instead of seeds")
    private @Nullable Path plan;

    @Option(names = "--threads", paramLabel = "T", description = "seeds at a time (default: ${DEFAULT-VALUE})")
    private int threads = 1;

    @Option(
            names = "--members",
            paramLabel = "N",
            description = "of groups, in every seed; 0 for four in one seed of four")
    private int members;

    @Option(
            names = "--transactions",
            negatable = true,
            description = "add transactional clients to every seed, or to none (default: to seeds 2, 6, 10 and so on)")
    private @Nullable Boolean transactions;

    @Option(
            names = "--queues",
            negatable = true,
            description =
                    "add queues and their workers to every seed, or to none (default: to seeds 3, 6, 11, 14 and so on)")
    private @Nullable Boolean queues;

    @Option(names = "--mqtt", description = "simulate MQTT devices instead of the other clients, on a smaller cluster")
    private boolean mqtt;

    @Option(names = "--healing", description = "lose a node for good and add another, and let the cluster heal itself")
    private boolean healing;

    @Option(names = "--mirroring", description = "mirror a model of a Kafka cluster, with promotions and failback")
    private boolean mirroring;

    @Option(
            names = "--tiering",
            description = "upload to an object store with faults, read from it, and restore from it")
    private boolean tiering;

    @Option(
            names = "--combined",
            description = "short for --tiering --mirroring --queues --healing, which then share their topics")
    private boolean combined;

    @Option(names = "--stalls", description = "inject one lasting fault, and check liveness while it lasts")
    private boolean stalls;

    @Option(names = "--small-disks", description = "let the logs fill the disks up to their watermarks")
    private boolean smallDisks;

    @Option(names = "--damage", description = "damage the files of several replicas, and check that they are repaired")
    private boolean damage;

    @Option(names = "--clocks", description = "run the cluster clock, and let wall clocks jump by a year")
    private boolean clocks;

    @Option(names = "--keep-going", description = "continue after a seed fails, and list all failed seeds")
    private boolean keepGoing;

    @Option(names = "--shrink", description = "look for a smaller schedule that fails, and save it")
    private boolean shrink;

    @Option(names = "--trace", description = "print every event; for one seed, or a schedule")
    private boolean trace;

    private final SeedRun world;
    private final PrintStream out;

    SimMain(SeedRun world, PrintStream out) {
        this.world = world;
        this.out = out;
    }

    public static void main(String[] args) {
        System.exit(new CommandLine(new SimMain(Worlds.cluster(), System.out)).execute(args));
    }

    @Override
    public Integer call() throws IOException, InterruptedException {
        boolean hasScenario = combined || tiering || mirroring || healing;
        boolean hasMoreClients =
                members > 0 || Boolean.TRUE.equals(transactions) || (Boolean.TRUE.equals(queues) && !hasScenario);
        if (Stream.of(stalls, smallDisks, damage, clocks, mqtt, hasScenario, hasMoreClients)
                        .filter(chosen -> chosen)
                        .count()
                > 1) {
            out.println(
                    "error: --stalls, --small-disks, --damage, --clocks and --mqtt run alone, and --combined, --tiering, --mirroring and --healing"
                            + " can be combined only with each other and with --queues");
            return 2;
        }
        if (plan != null) {
            return one(FaultPlan.parse(Files.readString(plan)));
        }
        return seed != null ? one(FaultPlanner.plan(seed, shape(seed))) : many();
    }

    /** Returns the mode that has the same shapes as the options, or null if they select another mix of clients. */
    private @Nullable Mode mode() {
        return Stream.of(Mode.values())
                .filter(mode -> LongStream.range(from, from + seeds)
                        .allMatch(one -> mode.shape(one).equals(shape(one))))
                .findFirst()
                .orElse(null);
    }

    private Shape shape(long ofSeed) {
        if (stalls) {
            return Shape.forStall(ofSeed);
        }
        if (smallDisks) {
            return Shape.withSmallDisks(ofSeed);
        }
        if (damage) {
            return Shape.withDamage(ofSeed);
        }
        if (clocks) {
            return Shape.withClocks(ofSeed);
        }
        if (combined) {
            return Shape.COMBINED.withQueues(!Boolean.FALSE.equals(queues));
        }
        if (healing || mirroring || tiering) {
            return Shape.ofScenarios(healing, mirroring, tiering).withQueues(Boolean.TRUE.equals(queues));
        }
        Shape usual = mqtt ? Shape.MQTT : Shape.usual(ofSeed).withMembers(members);
        return usual.withTransactions(transactions == null ? usual.transactions() : transactions)
                .withQueues(queues == null ? usual.queues() : queues);
    }

    private int one(FaultPlan of) throws IOException {
        Consumer<String> printer = trace ? out::println : null;
        SeedResult result = Campaign.run(world, of, new SeedRun.Options(Long.MAX_VALUE, printer));
        Tally tally = new Tally();
        tally.add(result.stats());
        tally.report().forEach(out::println);
        out.printf("trace %016x%n", result.traceHash());
        SeedResult.Failure failure = result.failure();
        if (failure != null) {
            tell(new Campaign.Failed(of, result, failure));
        }
        return failure == null ? 0 : 1;
    }

    private int many() throws IOException, InterruptedException {
        Campaign campaign = new Campaign(world, this::shape);
        Set<Long> failedSeeds = Collections.synchronizedSet(new TreeSet<>());
        if (keepGoing) {
            campaign.keepGoing(one -> {
                failedSeeds.add(one.plan().seed());
                out.println("seed " + one.plan().seed() + " failed: "
                        + one.failure().text().lines().findFirst().orElse(""));
            });
        }
        Campaign.Failed failed;
        try (CampaignProgress progress = new CampaignProgress(seeds, out)) {
            failed = campaign.run(from, seeds, Math.max(1, threads), progress::show);
        }
        campaign.tally().report().forEach(out::println);
        boolean isCovered = judgeCoverage(campaign.tally());
        if (keepGoing) {
            out.println("failed seeds: " + (failedSeeds.isEmpty() ? "none" : failedSeeds));
        }
        if (failed != null && (!keepGoing || shrink)) {
            tell(failed);
        }
        return failed == null && isCovered ? 0 : 1;
    }

    private boolean judgeCoverage(Tally tally) {
        Coverage.report(tally).forEach(out::println);
        Mode mode = tally.seeds() < Coverage.SEEDS_MIN ? null : mode();
        if (mode == null) {
            out.println("bounds and rare events are not judged: that needs " + Coverage.SEEDS_MIN
                    + " seeds of a single mode");
            return true;
        }
        List<String> failures = Coverage.failures(tally, mode);
        failures.forEach(failure -> out.println("FAILED: " + failure));
        if (failures.isEmpty()) {
            out.println("every share is within its bound, and every rare event was reached");
        }
        return failures.isEmpty();
    }

    private void tell(Campaign.Failed found) throws IOException {
        Campaign.Failed failed = found;
        if (shrink) {
            failed = new Shrinker(world, found, SHRINK_RUNS, out::println).shrink();
            Path file = Path.of(
                    "sim-" + failed.plan().seed() + "-" + failed.failure().invariant() + ".plan");
            Files.writeString(file, text(failed));
            out.println("saved: " + file + "; again with: dev/sim --plan " + file);
        }
        SeedResult.Failure failure = failed.failure();
        failure.lastEvents().forEach(out::println);
        out.println();
        if (shrink) {
            out.println(failed.plan().toText());
        }
        out.println("FAILED: seed " + failed.plan().seed() + ", step " + failure.step() + ", " + failure.invariant());
        out.println("  " + failure.text());
        out.println("again with: dev/sim --seed " + found.plan().seed() + (members == 0 ? "" : " --members " + members)
                + (transactions == null ? "" : transactions ? " --transactions" : " --no-transactions")
                + (queues == null ? "" : queues ? " --queues" : " --no-queues") + (mqtt ? " --mqtt" : "")
                + (healing ? " --healing" : "") + (mirroring ? " --mirroring" : "") + (tiering ? " --tiering" : "")
                + (combined ? " --combined" : "") + (stalls ? " --stalls" : "") + (smallDisks ? " --small-disks" : "")
                + (damage ? " --damage" : "") + (clocks ? " --clocks" : ""));
    }

    private static String text(Campaign.Failed failed) {
        return "# invariant: " + failed.failure().invariant() + "\n"
                + failed.plan().toText();
    }
}
