// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.rest;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.AlterSchemaConfigResponse;
import io.varve.proto.v1.CheckSchemaRequest;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.DeleteSchemasResponse;
import io.varve.proto.v1.DescribeSchemaConfigRequest;
import io.varve.proto.v1.DescribeSubjectRequest;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.GetSchemaResponse;
import io.varve.proto.v1.GetSchemaVersionRequest;
import io.varve.proto.v1.GetSchemaVersionResponse;
import io.varve.proto.v1.ListReferencingSchemasRequest;
import io.varve.proto.v1.ListSchemasRequest;
import io.varve.proto.v1.ListSubjectsRequest;
import io.varve.proto.v1.LookupSchemaRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaVersion;
import io.varve.proto.v1.SubjectListing;
import io.varve.schemas.core.SchemaError;
import io.varve.schemas.core.SchemaJson;
import io.varve.schemas.registry.SchemaRegistry;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.IntStream;

/** The paths of Confluent's REST API, each translated to one operation of the registry. <i>Thread-safe.</i> */
final class RestApi {
    private static final String LEVEL = "compatibilityLevel";

    /**
     * @param name the method and the path's pattern, for metrics and the audit log
     * @param handler completes with what {@link RestReplies#of} takes
     */
    record Route(String name, String method, List<String> pattern, Function<RestCall, CompletableFuture<?>> handler) {
        private boolean matches(List<String> path) {
            return path.size() == pattern.size()
                    && IntStream.range(0, path.size())
                            .allMatch(i -> pattern.get(i).startsWith("{")
                                    || pattern.get(i).equals(path.get(i)));
        }
    }

    private final SchemaRegistry registry;
    private final List<Route> routes = new ArrayList<>();

    RestApi(SchemaRegistry registry) {
        this.registry = registry;
        add("GET /", call -> CompletableFuture.completedFuture(SchemaJson.object()));
        add("GET /contexts", call -> CompletableFuture.completedFuture(List.of(".")));
        add("GET /schemas/types", call -> CompletableFuture.completedFuture(List.of("JSON", "PROTOBUF", "AVRO")));
        add("GET /schemas", this::listSchemas);
        add("GET /schemas/ids/{id}", this::getSchema);
        add(
                "GET /schemas/ids/{id}/schema",
                call -> byId(call, false).thenApply(found -> found.getSchema().getText()));
        add("GET /schemas/ids/{id}/subjects", call -> usesOfId(call, SchemaVersion::getSubject));
        add(
                "GET /schemas/ids/{id}/versions",
                call -> usesOfId(
                        call,
                        use -> SchemaJson.object()
                                .put("subject", use.getSubject())
                                .put("version", use.getVersion())));
        add("GET /schemas/guids/{guid}", this::getByGuid);
        add("GET /subjects", this::listSubjects);
        add("POST /subjects/{subject}", this::lookup);
        add("DELETE /subjects/{subject}", call -> delete(call, DeleteSchemasRequest.newBuilder()));
        add("GET /subjects/{subject}/versions", this::listVersions);
        add("POST /subjects/{subject}/versions", this::register);
        add("GET /subjects/{subject}/metadata", this::latestWithMetadata);
        String version = "/subjects/{subject}/versions/{version}";
        add("GET " + version, call -> getVersion(call).thenApply(found -> json(call, found)));
        add(
                "GET " + version + "/schema",
                call -> getVersion(call).thenApply(found -> found.getSchema().getText()));
        add("GET " + version + "/referencedby", this::referencedBy);
        add(
                "DELETE " + version,
                call -> delete(call, DeleteSchemasRequest.newBuilder().setVersion(call.version(3)))
                        .thenApply(deleted -> deleted.get(0)));
        add("POST /compatibility/subjects/{subject}/versions", call -> check(call, CheckSchemaRequest.newBuilder()));
        add(
                "POST /compatibility" + version,
                call -> check(call, CheckSchemaRequest.newBuilder().setVersion(call.version(4))));
        for (String scope : List.of("", "/{subject}")) {
            add("GET /config" + scope, this::getConfig);
            add("PUT /config" + scope, this::putConfig);
            add(
                    "DELETE /config" + scope,
                    call -> unset(
                            call, AlterSchemaConfigRequest.newBuilder().setUnsetCompatibility(true), RestApi::level));
            add("GET /mode" + scope, this::getMode);
            add("PUT /mode" + scope, this::putMode);
            add(
                    "DELETE /mode" + scope,
                    call -> unset(
                            call, AlterSchemaConfigRequest.newBuilder().setUnsetMode(true), SchemaJson::writeMode));
        }
    }

    private void add(String name, Function<RestCall, CompletableFuture<?>> handler) {
        List<String> parts = List.of(name.split(" ?/"));
        routes.add(new Route(name, parts.get(0), parts.subList(1, parts.size()), handler));
    }

    /** Returns the routes of a path, one for each of its methods. */
    List<Route> routes(List<String> path) {
        return routes.stream().filter(route -> route.matches(path)).toList();
    }

    private static ObjectNode json(RestCall call, SchemaVersion version) {
        ObjectNode json = call.withGuid(SchemaJson.write(version), version.getGuid());
        return version.getDeleted() ? json.put("deleted", true) : json;
    }

    private CompletableFuture<?> listSchemas(RestCall call) {
        var request = ListSchemasRequest.newBuilder()
                .setPrefix(call.name("subjectPrefix"))
                .setIncludeDeleted(call.flag("deleted"))
                .setLatestOnly(call.flag("latestOnly"))
                .setOffset(call.count("offset"))
                .setLimit(call.count("limit"));
        return registry.listSchemas(call.caller, request.build())
                .thenApply(found -> found.getVersionsList().stream()
                        .map(version -> json(call, version))
                        .toList());
    }

    private CompletableFuture<?> getSchema(RestCall call) {
        boolean wantsMaxId = call.flag("fetchMaxId");
        return byId(call, wantsMaxId).thenApply(found -> {
            ObjectNode json = call.withGuid(SchemaJson.write(found.getSchema()), found.getGuid());
            return wantsMaxId ? json.put("maxId", found.getMaxId()) : json;
        });
    }

    private CompletableFuture<?> getByGuid(RestCall call) {
        var request = GetSchemaRequest.newBuilder().setGuid(call.segment(2)).setFormat(call.format());
        return registry.getSchema(call.caller, request.build())
                .thenApply(found -> SchemaJson.write(found.getSchema()).put("guid", found.getGuid()));
    }

    private CompletableFuture<GetSchemaResponse> byId(RestCall call, boolean includeVersions) {
        var request = GetSchemaRequest.newBuilder()
                .setId(call.id(2))
                .setSubject(call.name("subject"))
                .setFormat(call.format())
                .setIncludeVersions(includeVersions);
        return registry.getSchema(call.caller, request.build());
    }

    private CompletableFuture<?> usesOfId(RestCall call, Function<SchemaVersion, Object> item) {
        return byId(call, true)
                .thenApply(found -> call.page(found.getVersionsList().stream()
                        .filter(use -> call.flag("deleted") || !use.getDeleted())
                        .map(item)
                        .distinct()));
    }

    private CompletableFuture<?> listSubjects(RestCall call) {
        boolean deletedOnly = call.flag("deletedOnly");
        var request = ListSubjectsRequest.newBuilder()
                .setPrefix(call.name("subjectPrefix"))
                .setIncludeDeleted(deletedOnly || call.flag("deleted"));
        return registry.listSubjects(call.caller, request.build())
                .thenApply(found -> call.page(found.getSubjectsList().stream()
                        .filter(each -> !deletedOnly || each.getDeleted())
                        .map(SubjectListing::getSubject)));
    }

    private CompletableFuture<?> listVersions(RestCall call) {
        boolean deletedOnly = call.flag("deletedOnly");
        var request = DescribeSubjectRequest.newBuilder()
                .setSubject(call.subject(1))
                .setIncludeDeleted(deletedOnly || call.flag("deleted"));
        return registry.describeSubject(call.caller, request.build())
                .thenApply(found -> call.page(found.getVersionsList().stream()
                        .filter(each -> !deletedOnly || each.getDeleted())
                        .map(SchemaVersion::getVersion)));
    }

    private CompletableFuture<SchemaVersion> getVersion(RestCall call) {
        return getVersion(call, call.version(3));
    }

    private CompletableFuture<SchemaVersion> getVersion(RestCall call, int version) {
        var request = GetSchemaVersionRequest.newBuilder()
                .setSubject(call.subject(1))
                .setVersion(version)
                .setIncludeDeleted(call.flag("deleted"))
                .setFormat(call.format());
        return registry.getSchemaVersion(call.caller, request.build()).thenApply(GetSchemaVersionResponse::getVersion);
    }

    /** Serializers call this when they have the setting {@code use.latest.with.metadata}. */
    private CompletableFuture<?> latestWithMetadata(RestCall call) {
        var request =
                ListSchemasRequest.newBuilder().setPrefix(call.subject(1)).setIncludeDeleted(call.flag("deleted"));
        // The subject sorts first among those with its prefix, and has at most as many versions as its latest number.
        return getVersion(call, 0)
                .thenCompose(latest -> registry.listSchemas(
                        call.caller, request.setLimit(latest.getVersion()).build()))
                .thenApply(found -> found.getVersionsList().stream()
                        .filter(each -> each.getSubject().equals(call.subject(1))
                                && call.matchesMetadata(each.getSchema().getMetadataJson()))
                        .mapToInt(SchemaVersion::getVersion)
                        .max()
                        .orElseThrow(() -> SchemaError.SCHEMA_NOT_FOUND.exception("Schema not found", "")))
                .thenCompose(version -> getVersion(call, version))
                .thenApply(version -> json(call, version));
    }

    private CompletableFuture<?> referencedBy(RestCall call) {
        var request = ListReferencingSchemasRequest.newBuilder()
                .setSubject(call.subject(1))
                .setVersion(call.version(3));
        return registry.listReferencingSchemas(call.caller, request.build())
                .thenApply(found -> call.page(found.getIdsList().stream()));
    }

    private CompletableFuture<?> lookup(RestCall call) {
        var request = LookupSchemaRequest.newBuilder()
                .setSubject(call.subject(1))
                .setSchema(SchemaJson.readSchema(call.json()))
                .setNormalize(call.flag("normalize"))
                .setIncludeDeleted(call.flag("deleted"))
                .setFormat(call.format());
        return registry.lookupSchema(call.caller, request.build()).thenApply(found -> json(call, found.getVersion()));
    }

    private CompletableFuture<?> register(RestCall call) {
        JsonNode body = call.json();
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(call.subject(1))
                .setSchema(submitted(body))
                .setNormalize(call.flag("normalize"))
                .setVersion(Math.max(0, number(body, "version")));
        if (number(body, "id") >= 0) {
            request.setId(number(body, "id"));
        }
        return registry.registerSchema(call.caller, request.build())
                .thenApply(RegisterSchemaResponse::getVersion)
                // R15: a serializer runs the rules that it finds here. Older ones may refuse any field but the id.
                .thenApply(version -> body.path("metadata").isEmpty()
                                && version.getSchema().getMetadataJson().isEmpty()
                                && version.getSchema().getRuleSetJson().isEmpty()
                        ? call.withGuid(SchemaJson.object().put("id", version.getId()), version.getGuid())
                        : json(call, version));
    }

    /** R15: an empty object, unlike an absent one, is not replaced with what the previous version has. */
    private static Schema submitted(JsonNode body) {
        Schema.Builder schema = SchemaJson.readSchema(body).toBuilder();
        if (body.path("metadata").isObject() && schema.getMetadataJson().isEmpty()) {
            schema.setMetadataJson("{}");
        }
        if (body.path("ruleSet").isObject() && schema.getRuleSetJson().isEmpty()) {
            schema.setRuleSetJson("{}");
        }
        return schema.build();
    }

    /** Returns -1 for an absent number, as clients send it. */
    private static int number(JsonNode body, String field) {
        Integer number = Ints.tryParse(body.path(field).asText("-1"));
        if (number == null) {
            throw SchemaError.INVALID_VERSION.exception(
                    "the field " + field + " must be a whole number up to " + Integer.MAX_VALUE, "");
        }
        return number;
    }

    private CompletableFuture<List<Integer>> delete(RestCall call, DeleteSchemasRequest.Builder request) {
        request.setSubject(call.subject(1)).setPermanent(call.flag("permanent"));
        return registry.deleteSchemas(call.caller, request.build()).thenApply(DeleteSchemasResponse::getVersionsList);
    }

    private CompletableFuture<?> check(RestCall call, CheckSchemaRequest.Builder request) {
        request.setSubject(call.subject(2))
                .setSchema(SchemaJson.readSchema(call.json()))
                .setNormalize(call.flag("normalize"));
        return registry.checkSchema(call.caller, request.build()).thenApply(checked -> {
            ObjectNode json = SchemaJson.object().put("is_compatible", checked.getProblemsCount() == 0);
            return call.flag("verbose") ? json.putPOJO("messages", List.copyOf(checked.getProblemsList())) : json;
        });
    }

    private static ObjectNode level(SchemaConfig config) {
        return SchemaJson.write(config, LEVEL);
    }

    private CompletableFuture<?> getConfig(RestCall call) {
        return get(call, RestApi::level, SchemaError.NO_SUBJECT_COMPATIBILITY, "compatibility");
    }

    private CompletableFuture<?> getMode(RestCall call) {
        return get(call, SchemaJson::writeMode, SchemaError.NO_SUBJECT_MODE, "mode");
    }

    private CompletableFuture<?> get(
            RestCall call, Function<SchemaConfig, ObjectNode> part, SchemaError ifUnset, String what) {
        String subject = call.subject(1);
        return registry.describeSchemaConfig(
                        call.caller,
                        DescribeSchemaConfigRequest.newBuilder()
                                .setSubject(subject)
                                .build())
                .thenApply(found -> {
                    if (part.apply(found.getOwn()).isEmpty() && !subject.isEmpty() && !call.flag("defaultToGlobal")) {
                        throw ifUnset.exception(
                                "Subject '" + subject + "' does not have subject-level " + what + " configured", "");
                    }
                    return part.apply(found.getEffective());
                });
    }

    private CompletableFuture<?> putConfig(RestCall call) {
        JsonNode body = call.json();
        SchemaJson.unsupportedConfig(body).ifPresent(field -> {
            throw SchemaError.NOT_PERMITTED.exception(
                    "this registry does not support the config " + field, "remove it from the request");
        });
        SchemaConfig config = SchemaJson.readConfig(body, body.hasNonNull("compatibility") ? "compatibility" : LEVEL);
        return alter(call, AlterSchemaConfigRequest.newBuilder().setSet(config))
                .thenApply(done -> SchemaJson.write(config, "compatibility"));
    }

    private CompletableFuture<?> putMode(RestCall call) {
        SchemaConfig config = SchemaConfig.newBuilder()
                .setMode(SchemaJson.readMode(call.json()))
                .build();
        return alter(call, AlterSchemaConfigRequest.newBuilder().setSet(config).setForce(call.flag("force")))
                .thenApply(done -> SchemaJson.writeMode(config));
    }

    /** Responds with the value that applied until now. */
    private CompletableFuture<?> unset(
            RestCall call, AlterSchemaConfigRequest.Builder request, Function<SchemaConfig, ObjectNode> part) {
        return alter(call, request)
                .thenApply(done -> part.apply(done.getEffective().toBuilder()
                        .mergeFrom(done.getPrevious())
                        .build()));
    }

    private CompletableFuture<AlterSchemaConfigResponse> alter(
            RestCall call, AlterSchemaConfigRequest.Builder request) {
        return registry.alterSchemaConfig(
                call.caller, request.setSubject(call.subject(1)).build());
    }
}
