// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal.admin;

import io.grpc.MethodDescriptor;
import io.varve.client.SchemaRegistry;
import io.varve.client.VarveException;
import io.varve.client.internal.ClientContext;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.LookupSchemaRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaServiceGrpc;
import io.varve.proto.v1.SchemaTextFormat;
import io.varve.proto.v1.SchemaType;
import io.varve.proto.v1.SchemaVersion;
import java.lang.reflect.Type;
import java.util.UUID;

/** {@link SchemaRegistry} over the schema service. <i>Thread-safe.</i> */
public final class GrpcSchemaRegistry implements SchemaRegistry {
    private final ClientContext context;

    public GrpcSchemaRegistry(ClientContext context) {
        this.context = context;
    }

    @Override
    public Version register(String subject, Definition schema) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject).setSchema(message(schema));
        return version(call(SchemaServiceGrpc.getRegisterSchemaMethod(), request.build())
                .getVersion());
    }

    @Override
    public Version lookup(String subject, Definition schema) {
        // A generated class spells its schema differently from the file that a deployment has registered.
        var request = LookupSchemaRequest.newBuilder().setSubject(subject).setSchema(message(schema));
        try {
            return version(call(SchemaServiceGrpc.getLookupSchemaMethod(), request.build())
                    .getVersion());
        } catch (VarveException e) {
            if (!e.reason().equals("SCHEMA_NOT_FOUND")) {
                throw e;
            }
            return version(call(
                            SchemaServiceGrpc.getLookupSchemaMethod(),
                            request.setNormalize(true).build())
                    .getVersion());
        }
    }

    @Override
    public Definition schema(int id) {
        return schema(id, "");
    }

    @Override
    public Definition schema(int id, String subject) {
        var request = GetSchemaRequest.newBuilder()
                .setId(id)
                .setSubject(subject)
                .setFormat(SchemaTextFormat.SCHEMA_TEXT_FORMAT_RESOLVED);
        Schema schema =
                call(SchemaServiceGrpc.getGetSchemaMethod(), request.build()).getSchema();
        return new Definition(
                Answers.constant(Type.class, "SCHEMA_TYPE_", schema.getType()),
                schema.getText(),
                schema.getReferencesList().stream()
                        .map(each -> new Reference(each.getName(), each.getSubject(), each.getVersion()))
                        .toList());
    }

    @Override
    public int id(UUID guid, String subject) {
        var request = GetSchemaRequest.newBuilder().setGuid(guid.toString()).setSubject(subject);
        return call(SchemaServiceGrpc.getGetSchemaMethod(), request.build()).getId();
    }

    /** Retries any request, even a registration (R5). The response bypasses the callback thread, on which a serde may be waiting for it. */
    private <Q, R> R call(MethodDescriptor<Q, R> method, Q request) {
        context.throwIfClosed();
        return ClientContext.await(context.cluster().askAny(method, request, true));
    }

    private static Schema.Builder message(Definition schema) {
        var message = Schema.newBuilder()
                .setType(SchemaType.valueOf("SCHEMA_TYPE_" + schema.type()))
                .setText(schema.text());
        for (Reference each : schema.references()) {
            message.addReferencesBuilder()
                    .setName(each.name())
                    .setSubject(each.subject())
                    .setVersion(each.version());
        }
        return message;
    }

    private static Version version(SchemaVersion version) {
        return new Version(version.getVersion(), version.getId());
    }
}
