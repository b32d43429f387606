// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static com.google.protobuf.DescriptorProtos.DescriptorProto.FIELD_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.EnumDescriptorProto.VALUE_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.FileDescriptorProto.ENUM_TYPE_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.FileDescriptorProto.MESSAGE_TYPE_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.FileDescriptorProto.SERVICE_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.ServiceDescriptorProto.METHOD_FIELD_NUMBER;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumValueDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodOptions;
import com.google.protobuf.DescriptorProtos.ServiceDescriptorProto;
import io.varve.proto.v1.Authorization;
import io.varve.proto.v1.CallProperties;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.Resource;
import java.util.List;
import java.util.Locale;
import java.util.StringJoiner;
import org.junit.jupiter.api.Test;

/** Generates the reference of the public gRPC API from the descriptors and comments of {@code varve.v1}. */
class GrpcApiReferenceTest {
    private static final String INTRODUCTION = """
            # gRPC API

            This page lists every service, RPC, message and enum of the package `varve.v1`. A node serves them on its gRPC
            listeners (port 7171 by default), together with gRPC's standard health and reflection services. With reflection, a
            generic tool can call a node that has security turned off:

            ```
            grpcurl -plaintext localhost:7171 varve.v1.TopicService/ListTopics
            ```

            The `.proto` files are in `proto/src/main/proto/varve/v1`, and in the `varve-proto` jar.
            [Other languages](../guides/other-languages.md) shows how to write a client with them.

            - **Errors.** A call that fails as a whole has a gRPC status, and an [`Error`](#error) in the trailer `varve-error-bin`.
              A call for several items returns OK, with an `Error` in the result of each item that failed.
              [Error reasons](errors.md) lists the reasons.
            - **Authentication.** A client uses a TLS certificate, or sends the header `authorization` with `Basic` credentials, with a
              `Bearer` token of the [OpenID provider](../operations/single-sign-on.md), or with a token from [`LoginService`](#loginservice). See [Security](../security.md).
            - **Permissions.** The permission of an RPC applies when ACLs are enforced. One denied resource fails the whole call,
              unless the permission is checked per item. In that case, the other items succeed, and lists omit what the caller may
              not see.
            - **Retries.** An `idempotent` RPC can be retried after any retriable error. Unless its description says otherwise, retry any other RPC only after
              the outcome NOT_APPLIED. [`CallProperties`](#callproperties) explains the other properties.
            - **Client id.** The optional header `x-client-id` names the client in logs and group descriptions.

            | Service | Purpose |
            |---|---|
            """;

    private final StringBuilder page = new StringBuilder(INTRODUCTION);

    @Test
    void shouldDescribeEveryServiceMessageAndEnum() {
        List<FileDescriptorProto> files = Descriptors.files().stream()
                .filter(file -> file.getPackage().equals("varve.v1"))
                .toList();
        for (FileDescriptorProto file : files) {
            for (int i = 0; i < file.getServiceCount(); i++) {
                String name = file.getService(i).getName();
                String comment = new ProtoComments(file).cell(name, SERVICE_FIELD_NUMBER, i);
                row(link(name), comment.replaceFirst("(?<=\\.) .*", ""));
            }
        }
        files.stream().filter(file -> file.getServiceCount() > 0).forEach(this::file);
        page.append("\n## Common types\n");
        files.stream().filter(file -> file.getServiceCount() == 0).forEach(this::file);

        GeneratedPage.check("docs/reference/grpc-api.md", page.toString());
    }

    private void file(FileDescriptorProto file) {
        ProtoComments comments = new ProtoComments(file);
        for (int i = 0; i < file.getServiceCount(); i++) {
            service(file.getService(i), i, comments);
        }
        for (int i = 0; i < file.getMessageTypeCount(); i++) {
            message(file.getMessageType(i), i, comments);
        }
        for (int i = 0; i < file.getEnumTypeCount(); i++) {
            enumType(file.getEnumType(i), i, comments);
        }
    }

    private void service(ServiceDescriptorProto service, int index, ProtoComments comments) {
        section("##", service.getName(), comments.paragraphs(service.getName(), SERVICE_FIELD_NUMBER, index));
        table("RPC", "Messages", "Permission", "Properties", "Description");
        for (int i = 0; i < service.getMethodCount(); i++) {
            MethodDescriptorProto method = service.getMethod(i);
            row(
                    "`" + method.getName() + "`",
                    "%s: [request](%s), [response](%s)"
                            .formatted(kind(method), anchor(method.getInputType()), anchor(method.getOutputType())),
                    permission(method.getOptions().getExtension(Options.authorization)),
                    properties(method.getOptions()),
                    comments.cell(method.getName(), SERVICE_FIELD_NUMBER, index, METHOD_FIELD_NUMBER, i));
        }
    }

    private void message(DescriptorProto message, int index, ProtoComments comments) {
        section("###", message.getName(), comments.paragraphs(message.getName(), MESSAGE_TYPE_FIELD_NUMBER, index));
        if (message.getFieldCount() == 0) {
            page.append("\nThis message has no fields.\n");
            return;
        }
        table("Field", "Number", "Type", "Description");
        for (int i = 0; i < message.getFieldCount(); i++) {
            FieldDescriptorProto field = message.getField(i);
            row(
                    "`" + field.getName() + "`",
                    String.valueOf(field.getNumber()),
                    declaredType(message, field),
                    comments.cell(field.getName(), MESSAGE_TYPE_FIELD_NUMBER, index, FIELD_FIELD_NUMBER, i));
        }
    }

    private void enumType(EnumDescriptorProto type, int index, ProtoComments comments) {
        section("###", type.getName(), comments.paragraphs(type.getName(), ENUM_TYPE_FIELD_NUMBER, index));
        if (type.getName().equals("ErrorReason")) {
            page.append("\n[Error reasons](errors.md) lists the values.\n");
            return;
        }
        table("Value", "Number", "Description");
        for (int i = 0; i < type.getValueCount(); i++) {
            EnumValueDescriptorProto value = type.getValue(i);
            row(
                    "`" + value.getName() + "`",
                    String.valueOf(value.getNumber()),
                    comments.cell(value.getName(), ENUM_TYPE_FIELD_NUMBER, index, VALUE_FIELD_NUMBER, i));
        }
    }

    private static String kind(MethodDescriptorProto method) {
        if (method.getClientStreaming()) {
            return method.getServerStreaming() ? "bidirectional stream" : "client stream";
        }
        return method.getServerStreaming() ? "server stream" : "unary";
    }

    private static String permission(Authorization declared) {
        String resource = declared.getResource() == Resource.RESOURCE_CLUSTER
                ? "the cluster"
                : "each " + AclWords.of(declared.getResource());
        String text = "`" + AclWords.of(declared.getOperation()) + "` on " + resource;
        if (declared.getOnTopics() != Operation.OPERATION_UNSPECIFIED) {
            text += ", and `" + AclWords.of(declared.getOnTopics()) + "` on each topic";
        }
        return switch (declared.getScope()) {
            case SCOPE_OPEN -> "none, and no authentication";
            case SCOPE_KNOWN -> "none";
            case SCOPE_EACH -> declared.getResource() == Resource.RESOURCE_CLUSTER ? text : text + ", checked per item";
            default -> declared.getSuperUser().isEmpty() ? text : text + ", as a super user";
        };
    }

    private static String properties(MethodOptions options) {
        CallProperties call = options.getExtension(Options.call);
        StringJoiner text = new StringJoiner("; ");
        if (options.hasIdempotencyLevel()) {
            text.add("idempotent");
        }
        if (!call.getIdempotentIf().isEmpty()) {
            text.add("idempotent with `" + call.getIdempotentIf() + "`");
        }
        if (call.getMinTimeoutSeconds() > 0) {
            text.add("allow " + call.getMinTimeoutSeconds() + " s");
        }
        switch (call.getConsole()) {
            case CONSOLE_QUERY, CONSOLE_LARGE_QUERY -> text.add("console query");
            case CONSOLE_ACTION -> text.add("console action");
            default -> {}
        }
        return text.toString();
    }

    private static String declaredType(DescriptorProto message, FieldDescriptorProto field) {
        for (DescriptorProto nested : message.getNestedTypeList()) {
            if (nested.getOptions().getMapEntry() && field.getTypeName().endsWith("." + nested.getName())) {
                return "map from " + type(nested.getField(0)) + " to " + type(nested.getField(1));
            }
        }
        if (field.getLabel() == FieldDescriptorProto.Label.LABEL_REPEATED) {
            return "repeated " + type(field);
        }
        if (field.getProto3Optional()) {
            return "optional " + type(field);
        }
        return field.hasOneofIndex()
                ? type(field) + ", in oneof `"
                        + message.getOneofDecl(field.getOneofIndex()).getName() + "`"
                : type(field);
    }

    private static String type(FieldDescriptorProto field) {
        return field.hasTypeName()
                ? link(field.getTypeName())
                : field.getType().name().substring("TYPE_".length()).toLowerCase(Locale.ROOT);
    }

    private static String link(String type) {
        return "[" + simpleName(type) + "](" + anchor(type) + ")";
    }

    private static String anchor(String type) {
        return "#" + simpleName(type).toLowerCase(Locale.ROOT);
    }

    private static String simpleName(String type) {
        return type.substring(type.lastIndexOf('.') + 1);
    }

    private void section(String level, String name, List<String> paragraphs) {
        page.append("\n" + level + " " + name + "\n\n" + String.join("\n\n", paragraphs) + "\n");
    }

    private void table(String... columns) {
        page.append('\n');
        row(columns);
        page.append("|---".repeat(columns.length)).append("|\n");
    }

    private void row(String... cells) {
        page.append("| ").append(String.join(" | ", cells)).append(" |\n");
    }
}
