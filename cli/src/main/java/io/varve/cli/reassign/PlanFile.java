// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.reassign;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.varve.cli.CommandFailure;
import io.varve.cli.InputFile;
import io.varve.proto.v1.PartitionReassignment;
import io.varve.proto.v1.PlanReassignmentsResponse;
import io.varve.proto.v1.PlannedReassignment;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.Charset;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads and writes plans in the format of Kafka's {@code kafka-reassign-partitions}. Stateless. */
final class PlanFile {
    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String FORM =
            "write {\"version\":1,\"partitions\":[{\"topic\":\"orders\",\"partition\":0,\"replicas\":[1,2,3]}]}";

    private static final Pattern TITLES = Pattern.compile("[^{\\[\"]*\\n");

    private PlanFile() {}

    static void write(Path file, PlanReassignmentsResponse plan) {
        ObjectNode root = JSON.createObjectNode().put("version", 1);
        ArrayNode partitions = root.putArray("partitions");
        for (PlannedReassignment move : plan.getReassignmentsList()) {
            ObjectNode partition =
                    partitions.addObject().put("topic", move.getTopic()).put("partition", move.getPartition());
            move.getToList().forEach(partition.withArray("replicas")::add);
        }
        try {
            JSON.writerWithDefaultPrettyPrinter().writeValue(file.toFile(), root);
        } catch (IOException e) {
            throw CommandFailure.ioError("cannot write " + file + ": " + e.getMessage(), "");
        }
    }

    /** Returns an empty list for a plan without moves. Titles before the document and prose after it are ignored. */
    static List<PartitionReassignment> read(Path file, Charset encoding) {
        String text = InputFile.read(file, encoding);
        Matcher titles = TITLES.matcher(text);
        int start = titles.lookingAt() ? titles.end() : 0;
        // Blanking the titles keeps the numbers of lines and characters.
        text = text.substring(0, start).replaceAll("[^\\n]", " ") + text.substring(start);
        try (JsonParser json = JSON.createParser(text.toCharArray())) {
            List<PartitionReassignment> moves = document(file, json);
            int end = (int) json.currentLocation().getCharOffset();
            OptionalInt more = InputFile.moreJson(text, end);
            if (more.isPresent()
                    && !text.substring(end)
                            .strip()
                            .equals(text.substring(0, end).strip())) {
                throw CommandFailure.usage(
                        "line %d of %s has more JSON after the end of the plan"
                                .formatted(InputFile.lineAt(text, more.getAsInt()), file),
                        "keep one plan in the file; kafka-reassign-partitions --generate prints the current assignment first and the proposed one second");
            }
            return moves;
        } catch (JsonProcessingException e) {
            String line =
                    e.getLocation() == null ? "" : " at line " + e.getLocation().getLineNr();
            throw CommandFailure.usage(
                    file + " is not valid JSON" + line + ": "
                            + e.getOriginalMessage().replaceFirst("(?s)\\s*\\([^(]*\\[Source:.*", ""),
                    FORM);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<PartitionReassignment> document(Path file, JsonParser json) throws IOException {
        List<PartitionReassignment> moves = null;
        boolean isObject = json.nextToken() == JsonToken.START_OBJECT;
        while (isObject && json.nextToken() == JsonToken.FIELD_NAME) {
            boolean isPartitions = json.currentName().equals("partitions");
            if (isPartitions && moves != null) {
                throw refused(file, line(json), "is a second list of partitions");
            }
            if (json.nextToken() == JsonToken.START_ARRAY && isPartitions) {
                moves = moves(file, json);
            } else {
                json.skipChildren();
            }
        }
        if (moves == null) {
            throw CommandFailure.usage(file + " names no partitions", FORM);
        }
        return moves;
    }

    private static List<PartitionReassignment> moves(Path file, JsonParser json) throws IOException {
        Map<String, PartitionReassignment> moves = new LinkedHashMap<>();
        while (json.nextToken() != JsonToken.END_ARRAY) {
            int line = line(json);
            PartitionReassignment move = move(file, line, entry(file, json));
            String name = move.getTopic() + ":" + move.getPartition();
            PartitionReassignment earlier = moves.putIfAbsent(name, move);
            if (earlier != null && !earlier.equals(move)) {
                throw refused(
                        file,
                        line,
                        "moves %s to %s, and an earlier entry moves it to %s"
                                .formatted(name, move.getReplicasList(), earlier.getReplicasList()));
            }
        }
        return List.copyOf(moves.values());
    }

    private static JsonNode entry(Path file, JsonParser json) throws IOException {
        if (!json.isExpectedStartObjectToken()) {
            throw refused(file, line(json), "has an entry that is not an object");
        }
        ObjectNode entry = JSON.createObjectNode();
        while (json.nextToken() == JsonToken.FIELD_NAME) {
            String name = json.currentName();
            json.nextToken();
            JsonNode earlier = entry.replace(name, JSON.readTree(json));
            if (earlier != null && !earlier.equals(entry.get(name)) && name.matches("topic|partition|replicas")) {
                throw refused(
                        file,
                        line(json),
                        "gives \"%s\" two values, %s and %s".formatted(name, earlier, entry.get(name)));
            }
        }
        return entry;
    }

    private static PartitionReassignment move(Path file, int line, JsonNode entry) {
        JsonNode replicas = entry.path("replicas");
        boolean valid = entry.path("topic").isTextual()
                && isInt(entry.path("partition"))
                && replicas.isArray()
                && !replicas.isEmpty();
        for (JsonNode replica : replicas) {
            valid &= isInt(replica);
        }
        if (!valid) {
            throw refused(file, line, "needs a topic, a partition number and a list of node ids, but has " + entry);
        }
        PartitionReassignment.Builder move = PartitionReassignment.newBuilder()
                .setTopic(entry.path("topic").asText())
                .setPartition(entry.path("partition").asInt());
        replicas.forEach(replica -> move.addReplicas(replica.asInt()));
        return move.build();
    }

    private static boolean isInt(JsonNode number) {
        return number.canConvertToInt() && number.canConvertToExactIntegral();
    }

    private static int line(JsonParser json) {
        return json.currentTokenLocation().getLineNr();
    }

    private static CommandFailure refused(Path file, int line, String what) {
        return CommandFailure.usage("line " + line + " of " + file + " " + what, FORM);
    }
}
