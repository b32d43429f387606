// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import com.fasterxml.jackson.databind.JsonNode;
import io.varve.cli.ProgressLine;
import io.varve.proto.v1.Compatibility;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The content of another registry, read through Confluent's REST API. Confined to one thread. */
final class SourceRegistry {
    private static final long SKIPPED_IDS = 10_000;
    private static final String DELETED = "?deleted=true";
    private static final String SUBJECTS = "/subjects" + DELETED;

    private final SourceHttp http;
    private final ProgressLine progress;
    private final Set<String> warnings = new LinkedHashSet<>();

    SourceRegistry(SourceHttp http, ProgressLine progress) {
        this.http = http;
        this.progress = progress;
    }

    /** Describes what was read but cannot be copied. */
    List<String> warnings() {
        return List.copyOf(warnings);
    }

    /** Lists all versions, each with whether it is soft-deleted. Not every registry says so in the version itself. */
    Map<VersionName, Boolean> list() throws InterruptedException {
        Map<VersionName, Boolean> all = new LinkedHashMap<>();
        List<String> subjects = new ArrayList<>();
        for (JsonNode name : array(SUBJECTS, http.get(SUBJECTS))) {
            if (name.asText().startsWith(":.")) {
                warnings.add("subject " + name.asText() + " is not copied, because contexts are not supported");
            } else {
                subjects.add(name.asText());
            }
        }
        Iterator<JsonNode> lists = http.getAll(
                subjects.stream().map(SourceRegistry::versions).flatMap(path -> Stream.of(path + DELETED, path)));
        int done = 0;
        for (String subject : subjects) {
            progress.show("listing subject " + ++done + " of " + subjects.size() + " at the source");
            array(versions(subject) + DELETED, lists.next())
                    .forEach(number -> all.put(new VersionName(subject, number.asInt()), true));
            JsonNode live = lists.next();
            if (!live.isMissingNode()) {
                array(versions(subject), live)
                        .forEach(number -> all.put(new VersionName(subject, number.asInt()), false));
            }
        }
        return all;
    }

    /** Returns the listed versions, each after those that it refers to. */
    List<SchemaVersion> read(Map<VersionName, Boolean> listed) {
        Map<VersionName, SchemaVersion> unordered = new LinkedHashMap<>();
        Iterator<JsonNode> responses = http.getAll(listed.keySet().stream().map(SourceRegistry::path));
        listed.forEach((name, deleted) -> {
            progress.show("reading version " + (unordered.size() + 1) + " of " + listed.size());
            unordered.put(name, version(name, deleted, responses.next()));
        });
        Deque<SchemaVersion> waiting = new ArrayDeque<>();
        List<SchemaVersion> ordered = new ArrayList<>();
        while (ordered.size() < listed.size()) {
            Optional<VersionName> next = waiting.isEmpty()
                    ? unordered.keySet().stream().findFirst()
                    : waiting.getFirst().getSchema().getReferencesList().stream()
                            .map(VersionName::of)
                            .filter(unordered::containsKey)
                            .findFirst();
            if (next.isPresent()) {
                waiting.push(Objects.requireNonNull(unordered.remove(next.get())));
            } else {
                ordered.add(waiting.pop());
            }
        }
        return ordered;
    }

    private SchemaVersion version(VersionName name, boolean deleted, JsonNode found) {
        if (name.version() < 1
                || !found.path("id").isInt()
                || !found.path("schema").isTextual()) {
            throw http.unexpected(path(name), "a schema with an id");
        }
        Schema.Builder schema = Schema.newBuilder()
                .setText(found.path("schema").asText())
                .setType(SchemaCommand.constant(
                        SchemaType.class,
                        "schema type",
                        found.path("schemaType").asText("AVRO")))
                .setMetadataJson(
                        found.hasNonNull("metadata") ? found.path("metadata").toString() : "")
                .setRuleSetJson(
                        found.hasNonNull("ruleSet") ? found.path("ruleSet").toString() : "");
        for (JsonNode reference : found.path("references")) {
            schema.addReferencesBuilder()
                    .setName(reference.path("name").asText())
                    .setSubject(reference.path("subject").asText())
                    .setVersion(reference.path("version").asInt());
        }
        return SchemaVersion.newBuilder()
                .setSubject(name.subject())
                .setVersion(name.version())
                .setId(found.path("id").asInt())
                .setSchema(schema)
                .setDeleted(deleted)
                .build();
    }

    /** Returns the highest id that the source may have assigned if no version has it any longer, and otherwise 0. */
    int deletedMaxId(List<SchemaVersion> versions) throws InterruptedException {
        int used = versions.stream().mapToInt(SchemaVersion::getId).max().orElse(0);
        int max = used == 0
                ? 0
                : http.get("/schemas/ids/" + used + "?fetchMaxId=true")
                        .path("maxId")
                        .asInt();
        if (max == 0 && used > 0) { // R8: the source may have deleted higher ids permanently.
            max = (int) Math.min(Integer.MAX_VALUE, used + SKIPPED_IDS);
            warnings.add("the source does not report its highest id, so the ids up to " + max + " are skipped");
        }
        return max > used ? max : 0;
    }

    /** Returns what is set for the whole registry, under the empty name, and for each of the subjects. */
    Map<String, SchemaConfig> configs(List<String> subjects) {
        List<String> names = Stream.concat(Stream.of(""), subjects.stream()).toList();
        Iterator<JsonNode> responses = http.getAll(names.stream().map(SourceRegistry::configPath));
        Map<String, SchemaConfig> configs = new LinkedHashMap<>();
        for (String name : names) {
            progress.show("reading config " + (configs.size() + 1) + " of " + names.size());
            configs.put(name, config(configPath(name), responses.next()));
        }
        return configs;
    }

    private SchemaConfig config(String path, JsonNode found) {
        SchemaConfig.Builder config = SchemaConfig.newBuilder();
        for (Map.Entry<String, JsonNode> field : found.properties()) {
            if (field.getValue().isNull()) {
                continue;
            }
            switch (field.getKey()) {
                case "compatibilityLevel", "compatibility" ->
                    config.setCompatibility(SchemaCommand.constant(
                            Compatibility.class,
                            "compatibility level",
                            field.getValue().asText()));
                case "normalize" -> config.setNormalize(field.getValue().asBoolean());
                default ->
                    warnings.add(
                            "the setting " + field.getKey() + " of " + path + " is not supported, and is not copied");
            }
        }
        return config.build();
    }

    private JsonNode array(String path, JsonNode found) {
        if (!found.isArray()) {
            throw http.unexpected(path, "a list");
        }
        return found;
    }

    private static String versions(String subject) {
        return "/subjects/" + escape(subject) + "/versions";
    }

    private static String path(VersionName name) {
        return versions(name.subject()) + "/" + name.version() + DELETED;
    }

    private static String configPath(String subject) {
        return subject.isEmpty() ? "/config" : "/config/" + escape(subject);
    }

    private static String escape(String subject) {
        return URLEncoder.encode(subject, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
