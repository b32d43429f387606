// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.EnumDescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodDescriptorProto;
import com.google.protobuf.DescriptorProtos.MethodOptions.IdempotencyLevel;
import io.varve.proto.v1.CallProperties;
import io.varve.proto.v1.Console;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.Resource;
import io.varve.proto.v1.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Rules that every .proto file keeps, now and later. */
class ProtocolRulesTest {
    @Test
    void shouldSayForEveryMethodWhatItsCallerMustBeAllowedTo() {
        List<String> silent = new ArrayList<>();
        for (FileDescriptorProto file : Descriptors.files()) {
            file.getServiceList()
                    .forEach(service -> service.getMethodList().forEach(method -> {
                        var authorization = method.getOptions().getExtension(Options.authorization);
                        if (authorization.getResource() == Resource.RESOURCE_UNSPECIFIED
                                || authorization.getOperation() == Operation.OPERATION_UNSPECIFIED) {
                            silent.add(service.getName() + "/" + method.getName());
                        }
                    }));
        }
        assertThat(silent)
                .as("methods without `option (authorization)`: nobody could be kept from calling them")
                .isEmpty();
    }

    @Test
    void shouldDeclareHowEveryPublicUnaryMethodIsCalled() {
        assertThat(publicMethods(method -> (method.getClientStreaming() || method.getServerStreaming())
                        ? method.getOptions().hasExtension(Options.call)
                        : call(method).getConsole() == Console.CONSOLE_UNSPECIFIED))
                .as("a unary method needs `option (call) = {console: ...}`, and a stream cannot have it")
                .isEmpty();
    }

    @Test
    void shouldDeclareNothingThatTheClientIgnoresOnAnIdempotentMethod() {
        assertThat(publicMethods(method -> method.getOptions().hasIdempotencyLevel()
                        && (method.getOptions().getIdempotencyLevel() != IdempotencyLevel.IDEMPOTENT
                                || call(method).getMinTimeoutSeconds() != 0
                                || !call(method).getIdempotentIf().isEmpty())))
                .as("idempotency_level must be IDEMPOTENT, and excludes min_timeout_seconds and idempotent_if")
                .isEmpty();
    }

    @Test
    void shouldOfferOnlyIdempotentMethodsAsConsoleQueries() {
        Set<Console> queries = Set.of(Console.CONSOLE_QUERY, Console.CONSOLE_LARGE_QUERY);

        assertThat(publicMethods(method -> queries.contains(call(method).getConsole())
                        && !method.getOptions().hasIdempotencyLevel()))
                .as("a query needs `option idempotency_level = IDEMPOTENT`; a change is a CONSOLE_ACTION")
                .isEmpty();
    }

    @Test
    void shouldMakeAMethodIdempotentOnlyByABooleanFieldOfItsRequest() {
        List<String> flags = publicFiles()
                .flatMap(file -> file.getMessageTypeList().stream())
                .flatMap(message -> message.getFieldList().stream()
                        .filter(field -> field.getType() == FieldDescriptorProto.Type.TYPE_BOOL)
                        .map(field -> message.getName() + "." + field.getName()))
                .toList();

        assertThat(publicMethods(method -> !call(method).getIdempotentIf().isEmpty()
                        && !flags.contains(
                                method.getName() + "Request." + call(method).getIdempotentIf())))
                .as("idempotent_if must name a boolean field of the request")
                .isEmpty();
    }

    @Test
    void shouldRequireASuperUserOnlyWhereTheWholeRequestIsAuthorized() {
        assertThat(publicMethods(method -> {
                    var declared = method.getOptions().getExtension(Options.authorization);
                    return !declared.getSuperUser().isEmpty() && declared.getScope() != Scope.SCOPE_UNSPECIFIED;
                }))
                .as("super_user is not enforced for a method with a scope")
                .isEmpty();
    }

    @Test
    void shouldGiveEveryMethodARequestAndAResponseOfItsOwn() {
        List<String> shared = new ArrayList<>();
        for (FileDescriptorProto file : Descriptors.files()) {
            file.getServiceList()
                    .forEach(service -> service.getMethodList().forEach(method -> {
                        String prefix = "." + file.getPackage() + "." + method.getName();
                        if (!method.getInputType().equals(prefix + "Request")
                                || !method.getOutputType().equals(prefix + "Response")) {
                            shared.add(service.getName() + "/" + method.getName());
                        }
                    }));
        }
        assertThat(shared)
                .as("methods whose messages are not called <Method>Request and <Method>Response")
                .isEmpty();
    }

    @Test
    void shouldBeginEveryEnumWithUnspecified() {
        List<String> wrong = new ArrayList<>();
        enums().forEach(type -> {
            String first = type.getValue(0).getName();
            String expected = screamingSnake(type.getName()) + "_UNSPECIFIED";
            if (!first.equals(expected) || type.getValue(0).getNumber() != 0) {
                wrong.add(type.getName() + " begins with " + first + ", not " + expected + " = 0");
            }
        });
        assertThat(wrong)
                .as("the value 0 is what an absent field reads as: it must mean nothing")
                .isEmpty();
    }

    @Test
    void shouldPrefixEveryEnumValueWithItsType() {
        List<String> wrong = new ArrayList<>();
        enums().forEach(type -> type.getValueList().forEach(value -> {
            if (!value.getName().startsWith(screamingSnake(type.getName()) + "_")) {
                wrong.add(type.getName() + "." + value.getName());
            }
        }));
        assertThat(wrong)
                .as("values without their type's prefix collide within the package")
                .isEmpty();
    }

    @Test
    void shouldCommentEveryField() {
        List<String> missing = Descriptors.files().stream()
                .flatMap(file -> Descriptors.fieldsWithoutComment(file).stream())
                .toList();
        assertThat(missing)
                .as("fields without a comment: say the unit, and what absence means")
                .isEmpty();
    }

    private static Stream<FileDescriptorProto> publicFiles() {
        return Descriptors.files().stream().filter(file -> file.getPackage().equals("varve.v1"));
    }

    private static List<String> publicMethods(Predicate<MethodDescriptorProto> condition) {
        return publicFiles()
                .flatMap(file -> file.getServiceList().stream())
                .flatMap(service -> service.getMethodList().stream())
                .filter(condition)
                .map(MethodDescriptorProto::getName)
                .toList();
    }

    private static CallProperties call(MethodDescriptorProto method) {
        return method.getOptions().getExtension(Options.call);
    }

    private static List<EnumDescriptorProto> enums() {
        List<EnumDescriptorProto> enums = new ArrayList<>();
        for (FileDescriptorProto file : Descriptors.files()) {
            enums.addAll(file.getEnumTypeList());
            file.getMessageTypeList().forEach(message -> collect(message, enums));
        }
        return enums;
    }

    private static void collect(DescriptorProto message, List<EnumDescriptorProto> enums) {
        enums.addAll(message.getEnumTypeList());
        message.getNestedTypeList().forEach(nested -> collect(nested, enums));
    }

    private static String screamingSnake(String camel) {
        return camel.replaceAll("([a-z0-9])([A-Z])", "$1_$2").toUpperCase(Locale.ROOT);
    }
}
