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
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** The content of another registry, read through Confluent's REST API. Confined to one thread. */
final class SourceRegistry {
    private static final long SKIPPED_IDS = 10_000;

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
        JsonNode subjects = array("/subjects?deleted=true", false);
        int done = 0;
        for (JsonNode name : subjects) {
            progress.show("listing subject " + ++done + " of " + subjects.size() + " at the source");
            String subject = name.asText();
            if (subject.startsWith(":.")) {
                warnings.add("subject " + subject + " is not copied, because contexts are not supported");
                continue;
            }
            String path = "/subjects/" + escape(subject) + "/versions";
            array(path + "?deleted=true", false)
                    .forEach(number -> all.put(new VersionName(subject, number.asInt()), true));
            array(path, true).forEach(number -> all.put(new VersionName(subject, number.asInt()), false));
        }
        return all;
    }

    /** Returns the listed versions, each after those that it refers to. */
    List<SchemaVersion> read(Map<VersionName, Boolean> listed) throws InterruptedException {
        Map<VersionName, Boolean> unread = new LinkedHashMap<>(listed);
        Deque<SchemaVersion> waiting = new ArrayDeque<>();
        List<SchemaVersion> ordered = new ArrayList<>();
        while (ordered.size() < listed.size()) {
            Optional<VersionName> next = waiting.isEmpty()
                    ? unread.keySet().stream().findFirst()
                    : waiting.getFirst().getSchema().getReferencesList().stream()
                            .map(VersionName::of)
                            .filter(unread::containsKey)
                            .findFirst();
            if (next.isPresent()) {
                progress.show("reading version " + (ordered.size() + 1) + " of " + listed.size());
                waiting.push(version(next.get(), Objects.requireNonNull(unread.remove(next.get()))));
            } else {
                ordered.add(waiting.pop());
            }
        }
        return ordered;
    }

    private SchemaVersion version(VersionName name, boolean deleted) throws InterruptedException {
        String path = "/subjects/" + escape(name.subject()) + "/versions/" + name.version() + "?deleted=true";
        JsonNode found = http.get(path);
        if (name.version() < 1
                || !found.path("id").isInt()
                || !found.path("schema").isTextual()) {
            throw http.unexpected(path, "a schema with an id");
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

    /** Returns what is set for a subject, or for the whole registry if the subject is empty. */
    SchemaConfig config(String subject) throws InterruptedException {
        String path = subject.isEmpty() ? "/config" : "/config/" + escape(subject);
        SchemaConfig.Builder config = SchemaConfig.newBuilder();
        for (Map.Entry<String, JsonNode> field : http.get(path).properties()) {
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

    private JsonNode array(String path, boolean mayBeMissing) throws InterruptedException {
        JsonNode found = http.get(path);
        if (!found.isArray() && !(mayBeMissing && found.isMissingNode())) {
            throw http.unexpected(path, "a list");
        }
        return found;
    }

    private static String escape(String subject) {
        return URLEncoder.encode(subject, StandardCharsets.UTF_8).replace("+", "%20");
    }
}
