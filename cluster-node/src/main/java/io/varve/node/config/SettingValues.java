// SPDX-License-Identifier: Apache-2.0
package io.varve.node.config;

import io.varve.proto.NearestName;
import io.varve.proto.UserPath;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Parses the given settings on request and collects their problems. A setting that no reader takes is unknown. <i>Not thread-safe.</i> */
public final class SettingValues {

    private static final Pattern INDEX = Pattern.compile("\\[\\d+]");

    private final Map<String, RawSetting> given;
    private final Map<String, String> environment;
    private final Set<String> taken = new TreeSet<>();
    private final Map<String, NodeSetting> effective = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();

    SettingValues(Map<String, RawSetting> given, List<String> problems, Map<String, String> environment) {
        this.environment = environment;
        this.given = given;
        this.problems.addAll(problems);
    }

    /** Returns the value, or the key's fallback if it is absent or invalid. An invalid value or a missing required one is noted as a problem. */
    public <T> T take(SettingKey<T> key) {
        RawSetting setting = takeRaw(key.name());
        if (setting == null && key.required()) {
            problem("%s is missing; it must be set".formatted(key.name()));
        }
        T value = setting == null ? key.fallback() : parse(key, setting);
        String origin = setting == null ? "" : setting.origin();
        String fallback = key.required() ? "" : NodeSetting.text(key.fallback());
        effective.put(key.name(), new NodeSetting(key.name(), NodeSetting.text(value), fallback, key.unit(), origin));
        return value;
    }

    /** Returns the setting's value, or notes a problem and returns the key's fallback. */
    <T> T parse(SettingKey<T> key, RawSetting setting) {
        try {
            return key.parser().apply(setting.text());
        } catch (IllegalArgumentException e) {
            problem(setting, "%s (in %s)".formatted(e.getMessage(), setting.origin()));
            return key.fallback();
        }
    }

    @Nullable
    RawSetting takeRaw(String name) {
        taken.add(name);
        return given.get(name);
    }

    /** Takes a path whose default is the given name within the directory. */
    public Path within(Path directory, String name, SettingKey<String> key) {
        RawSetting given = takeRaw(key.name());
        take(key);
        Path chosen = given == null || given.text().isBlank() ? directory.resolve(name) : path(key.name(), given);
        show(key.name(), chosen.toString());
        return chosen;
    }

    /** Relative paths begin at the working directory. */
    Path path(String name, RawSetting setting) {
        try {
            return UserPath.of(setting.text(), environment).toAbsolutePath().normalize();
        } catch (IllegalArgumentException e) {
            problem("%s %s (in %s)".formatted(name, e.getMessage(), setting.origin()));
            return Path.of("");
        }
    }

    public Duration millis(SettingKey<Integer> key) {
        return Duration.ofMillis(take(key));
    }

    /** Returns the elements of a YAML list or of a comma-separated string. */
    public List<RawSetting> takeList(String name) {
        RawSetting whole = takeRaw(name);
        List<RawSetting> elements = new ArrayList<>();
        if (whole != null) {
            for (String part : whole.text().split(",", -1)) {
                elements.add(new RawSetting(name, part.strip(), whole.origin()));
            }
        }
        for (int i = 0; given.containsKey(name + "[" + i + "]"); i++) {
            elements.add(java.util.Objects.requireNonNull(takeRaw(name + "[" + i + "]")));
        }
        return elements;
    }

    /** Returns the settings whose names begin with the prefix, by the rest of their names. */
    Map<String, RawSetting> takePrefix(String prefix) {
        Map<String, RawSetting> found = new TreeMap<>();
        given.forEach((name, setting) -> {
            if (name.startsWith(prefix)) {
                taken.add(name);
                found.put(name.substring(prefix.length()), setting);
            }
        });
        return found;
    }

    /** Records the effective value to display for a setting that is resolved, hidden or combined from several. */
    public void show(String name, String value) {
        show(name, value, name);
    }

    /** @param written the name of the setting or list from which the origin is taken */
    public void show(String name, String value, String written) {
        NodeSetting known = effective.get(name);
        effective.put(
                name, known == null ? new NodeSetting(name, value, "", "", origin(written)) : known.withValue(value));
    }

    private String origin(String written) {
        return given.values().stream()
                .filter(setting ->
                        setting.name().equals(written) || setting.name().startsWith(written + "["))
                .findFirst()
                .map(RawSetting::origin)
                .orElse("");
    }

    public void problem(RawSetting setting, String endOfSentence) {
        problem(setting.name() + " " + endOfSentence);
    }

    public void problem(String sentence) {
        problems.add(sentence);
    }

    /** Notes a problem for each setting that was not taken, and suggests the nearest known name. */
    void noteUnknown(Set<String> knownNames) {
        for (RawSetting setting : given.values()) {
            if (!taken.contains(setting.name())) {
                String name = INDEX.matcher(setting.name()).replaceAll("[]");
                String meant = NearestName.ofSetting(name, knownNames)
                        .map(near -> "; did you mean " + near + "?")
                        .orElse("");
                problem("%s is not a setting (in %s)%s".formatted(setting.name(), setting.origin(), meant));
            }
        }
    }

    List<String> problems() {
        return problems;
    }

    /** Returns all effective settings, sorted by name. */
    List<NodeSetting> effective() {
        return List.copyOf(effective.values());
    }
}
