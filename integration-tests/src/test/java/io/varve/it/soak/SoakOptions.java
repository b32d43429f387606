// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/** The command line, which {@code dev/campaigns/soak --help} describes. That script adds {@code --launcher}. */
record SoakOptions(
        Duration duration,
        int rate,
        Duration restartEvery,
        long seed,
        Map<String, String> settings,
        Path launcher,
        Path directory) {

    /**
     * These let the stored state level off within the first half of an hour, and bound the disk at any rate. The link and the uploads reserve
     * 40 MiB of the state memory, and the guarantees of the other shares leave about 2 MiB for producers.
     */
    private static final Map<String, String> SHORT_RETENTIONS = Map.of(
            "topic.default.retention.ms", "600000",
            "topic.default.retention.bytes", Long.toString(64 << 20),
            "topic.default.segment.ms", "120000",
            "topic.default.segment.bytes", Long.toString(16 << 20),
            "retention.check.interval.ms", "5s",
            "offsets.retention.minutes", "5",
            "offsets.retention.check.interval.ms", "30s",
            "mqtt.max.session.expiry.ms", Long.toString(MqttLoad.SESSION_EXPIRY.toMillis()),
            "producer.min.idle.ms", "3m",
            "state.memory.bytes", "49MiB");

    /** @throws IllegalArgumentException with a message for the user */
    static SoakOptions parse(String[] arguments) throws IOException {
        Map<String, String> given = new HashMap<>(Map.of(
                "--duration", "60m",
                "--rate", "200",
                "--restart-every", "4m",
                "--seed", Integer.toString(new Random().nextInt(1_000_000)),
                "--launcher", "./varve",
                "--dir", ""));
        Map<String, String> settings = new HashMap<>(SHORT_RETENTIONS);
        settings.putAll(Map.of("remote.upload.interval.ms", "10s", "remote.delete.delay.ms", "2m"));
        for (int i = 0; i < arguments.length; i += 2) {
            String option = arguments[i];
            require(given.containsKey(option) || option.equals("--set"), "there is no option " + option);
            require(i + 1 < arguments.length, option + " needs a value");
            if (option.equals("--set")) {
                String[] setting = arguments[i + 1].split("=", 2);
                require(setting.length == 2, "--set needs KEY=VALUE, not " + arguments[i + 1]);
                settings.put(setting[0], setting[1]);
            } else {
                given.put(option, arguments[i + 1]);
            }
        }
        String rate = given.get("--rate");
        require(rate.matches("[1-9]\\d{0,4}"), "--rate must be from 1 to 99999, not " + rate);
        String seed = given.get("--seed");
        require(seed.matches("-?\\d{1,18}"), "--seed must be a whole number of at most 18 digits, not " + seed);
        return new SoakOptions(
                time("--duration", given),
                Integer.parseInt(rate),
                time("--restart-every", given),
                Long.parseLong(seed),
                settings,
                Path.of(given.get("--launcher")).toAbsolutePath(),
                newDirectory(given.get("--dir")));
    }

    /** The remote store of the three nodes. */
    Path store() {
        return directory.resolve("store");
    }

    private static Duration time(String option, Map<String, String> given) {
        String text = given.get(option);
        require(text.matches("[1-9]\\d{0,5}[smh]"), option + " must be a time such as 90s, 60m or 2h, not " + text);
        return Duration.parse("PT" + text);
    }

    private static Path newDirectory(String name) throws IOException {
        if (name.isEmpty()) {
            return Files.createTempDirectory("varve-soak-");
        }
        require(!Files.exists(Path.of(name)), "--dir must name a new directory, but " + name + " exists");
        return Files.createDirectories(Path.of(name).toAbsolutePath());
    }

    private static void require(boolean condition, String problem) {
        if (!condition) {
            throw new IllegalArgumentException(problem);
        }
    }
}
