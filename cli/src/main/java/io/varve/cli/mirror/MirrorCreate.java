// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.mirror;

import static io.varve.proto.v1.MirrorServiceGrpc.getCreateMirrorMethod;
import static io.varve.proto.v1.MirrorServiceGrpc.getDescribeMirrorsMethod;

import io.varve.cli.AdminCalls;
import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ProgressLine;
import io.varve.client.internal.messages.Requests;
import io.varve.proto.v1.CreateMirrorRequest;
import io.varve.proto.v1.CreateMirrorResponse;
import io.varve.proto.v1.MirrorDescription;
import io.varve.proto.v1.MirrorSettings;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.locks.LockSupport;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "create",
        description = {
            "Create a link, and show the progress of its first copy.",
            "The command runs the check first. The nodes go on copying if you interrupt it. The exit code is 10 if the check finds"
                    + " a problem, or if a topic pauses during the copy."
        },
        footer = {
            "  varve mirror create old --topics '*'",
            "  varve mirror create east --cluster",
            "  varve mirror create old --source kafka:9092 --topics 'orders-*' --groups billing",
            "  varve mirror create primary --topics '*' --exclude 'tmp-*' --throttle 50MB/s --no-wait"
        })
final class MirrorCreate extends LinkCommand {
    private static final Duration POLL_INTERVAL = Duration.ofSeconds(1);

    @Option(
            names = "--topics",
            paramLabel = "PATTERN",
            split = ",",
            converter = LinkCommand.Name.class,
            description =
                    "Copy these topics, also those that the source gets later. A wildcard omits __*, _confluent* and _redpanda*."
                            + " It is required without --cluster.")
    private List<String> topics = List.of();

    @Mixin
    private SettingsOptions settings = new SettingsOptions();

    @Option(names = "--no-wait", description = "Return when the link exists, without waiting for the first copy.")
    private boolean noWait;

    @Override
    protected int run() {
        if (topics.isEmpty() && !settings.isCluster()) {
            throw CommandFailure.usage("a link needs --topics or --cluster", "select all topics with --topics '*'");
        }
        MirrorSettings.Builder wanted = settings.applyTo(SettingsOptions.EVERYTHING, topics);
        var request = CreateMirrorRequest.newBuilder().setName(link).setSettings(wanted);
        AdminCalls calls = connectAsSuperUser();
        CreateMirrorResponse response = calls.call(getCreateMirrorMethod(), request.build());
        String check = response.hasCheck() ? MirrorReport.check(response.getCheck()) : "";
        if (response.getCheck().getProblemsCount() > 0) {
            print(response, () -> check + "link " + link + " was not created\n");
            return exitCode(false);
        }
        print(
                response,
                () -> check + (response.getCreated() ? "created link " + link : "link " + link + " exists already")
                        + "\n");
        if (noWait) {
            return ExitStatus.OK.code();
        }
        MirrorDescription copied = awaitFirstCopy(calls);
        if (!output.json()) {
            console().print("\n" + MirrorReport.link(copied));
        }
        return exitCode(copied.getPauseReason().isEmpty()
                && copied.getTopicsList().stream()
                        .allMatch(topic -> topic.getPauseReason().isEmpty()));
    }

    private MirrorDescription awaitFirstCopy(AdminCalls calls) {
        try (ProgressLine line = new ProgressLine(console(), output.json())) {
            while (true) {
                try {
                    MirrorDescription now = calls.messages()
                            .call(getDescribeMirrorsMethod(), Requests.describeMirrors(link, false))
                            .join()
                            .getLinks(0);
                    if (FirstCopy.isOver(now)) {
                        return now;
                    }
                    line.show(FirstCopy.progress(now));
                } catch (CompletionException e) {
                    CommandFailure failure = Failures.of(e);
                    if (failure.status() != ExitStatus.UNAVAILABLE) {
                        throw e;
                    }
                    line.show(failure.message() + "; trying again");
                }
                LockSupport.parkNanos(POLL_INTERVAL.toNanos());
            }
        }
    }
}
