// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.core;

import io.varve.broker.error.BrokerException;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.DeleteSchemasResponse;
import java.util.List;

/** Decides soft and permanent deletions. */
public final class Deletion {
    private Deletion() {}

    public static Change<DeleteSchemasResponse> decide(RegistryState state, DeleteSchemasRequest request) {
        String subject = request.getSubject();
        List<Version> all = state.versions().require(subject, true);
        List<Version> chosen = request.hasVersion() ? List.of(version(state, request)) : versions(state, request);
        state.requireWritable(subject);
        requireUnreferenced(state, chosen, request);

        var change = new Change.Builder(state);
        var subjectKey = new RecordKey(RecordKey.Type.DELETE_SUBJECT, subject, 0);
        if (request.getPermanent()) {
            change.putMaxId(state.maxId()); // R8
            chosen.forEach(version -> change.remove(RecordKey.of(version)));
            if (chosen.size() == all.size()) {
                change.remove(subjectKey);
            }
        } else if (request.hasVersion()) {
            change.put(chosen.get(0).deleted());
        } else { // It covers the versions that are deleted already, because compaction removes the record that deleted
            // them.
            change.put(
                    subjectKey,
                    SchemaJson.object()
                            .put("subject", subject)
                            .put("version", all.get(all.size() - 1).number()));
        }
        if (!request.hasVersion()) {
            change.remove(new RecordKey(RecordKey.Type.CONFIG, subject, 0))
                    .remove(new RecordKey(RecordKey.Type.MODE, subject, 0));
        }
        return change.build(
                DeleteSchemasResponse.newBuilder()
                        .addAllVersions(chosen.stream().map(Version::number).toList())
                        .build(),
                0,
                (request.getPermanent() ? "permanently deleted " : "soft-deleted ")
                        + (request.hasVersion() ? chosen.get(0).label() : RegistryState.scope(subject)));
    }

    private static Version version(RegistryState state, DeleteSchemasRequest request) {
        Version found = state.versions()
                .require(
                        request.getSubject(),
                        request.getVersion(),
                        request.getPermanent() || request.getVersion() != 0);
        if (found.isDeleted() != request.getPermanent()) {
            throw outOfOrder(
                    found.isDeleted() ? SchemaError.VERSION_SOFT_DELETED : SchemaError.VERSION_NOT_SOFT_DELETED,
                    found.label(),
                    request);
        }
        return found;
    }

    private static List<Version> versions(RegistryState state, DeleteSchemasRequest request) {
        boolean isDeleted = state.versions().of(request.getSubject(), false).isEmpty();
        if (isDeleted != request.getPermanent()) {
            throw outOfOrder(
                    isDeleted ? SchemaError.SUBJECT_SOFT_DELETED : SchemaError.SUBJECT_NOT_SOFT_DELETED,
                    RegistryState.scope(request.getSubject()),
                    request);
        }
        return state.versions().of(request.getSubject(), isDeleted);
    }

    private static BrokerException outOfOrder(SchemaError error, String what, DeleteSchemasRequest request) {
        return request.getPermanent()
                ? error.exception(what + " must be soft-deleted before it is deleted permanently", "")
                : error.exception(what + " is already soft-deleted, so it can only be deleted permanently", "");
    }

    /** A soft-deleted schema still decodes records, so it keeps its references from permanent deletion. */
    private static void requireUnreferenced(RegistryState state, List<Version> chosen, DeleteSchemasRequest request) {
        state.versions()
                .all()
                .filter(other ->
                        other.schema().getReferencesCount() > 0 && (request.getPermanent() || !other.isDeleted()))
                .filter(other -> request.hasVersion() || !other.subject().equals(request.getSubject()))
                .forEach(other -> chosen.stream()
                        .filter(other::refersTo)
                        .findFirst()
                        .ifPresent(target -> {
                            throw SchemaError.REFERENCED.exception(
                                    "the schema with the id " + other.id() + " refers to " + target.label(),
                                    request.getPermanent()
                                            ? "delete that schema permanently first"
                                            : "delete that schema first");
                        }));
    }
}
