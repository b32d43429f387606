// SPDX-License-Identifier: Apache-2.0
package io.varve.proto;

import static com.google.protobuf.DescriptorProtos.EnumDescriptorProto.VALUE_FIELD_NUMBER;
import static com.google.protobuf.DescriptorProtos.FileDescriptorProto.ENUM_TYPE_FIELD_NUMBER;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.EnumValueDescriptor;
import io.grpc.Status;
import io.varve.proto.v1.ErrorReason;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Generates the reference of error reasons. In error.proto, a reason's comment has two paragraphs: its meaning and its remedy. */
class ErrorsReferenceTest {
    private static final String INTRODUCTION = """
            # Error reasons

            This page lists every error reason of the [gRPC API](grpc-api.md), with its meaning and what to do about it. The Java
            client and the `varve` command report the same reasons, and add some of their own for local failures. The codes that
            `varve cluster health` reports are in [Health reasons](health.md).

            The command prints an error as `error: REASON: message`, followed by a hint. In the API, it is an
            [`Error`](grpc-api.md#error) message: either in the result of one item, or in the trailer `varve-error-bin` if the whole
            call failed.

            | Column | Meaning |
            |---|---|
            | gRPC status | The status of a call that fails as a whole with this reason. |
            | Retriable | Whether the same request may succeed if it is retried unchanged. |
            | Kafka code | The Kafka protocol's error code of the same name, if Kafka has one. |
            | Exit code | The exit code of a `varve` command that fails with this reason. If only some of its items fail, it exits with 7. |

            ## Whether a retry is safe

            Every error also has an outcome. It depends on when the operation failed, so one reason can have either outcome.

            | Outcome | Meaning |
            |---|---|
            | `NOT_APPLIED` | The operation had no effect, and will have none later. A retry is safe. |
            | `INDETERMINATE` | The operation may have been applied, or may still be applied. Only an idempotent retry is safe. |

            A timeout, a lost connection or a change of leader after a write was accepted is typically `INDETERMINATE`.

            ## Errors that Kafka clients see

            The Kafka listener normally returns the code in the tables below. Where Kafka has no such code, or where its clients
            would not retry, the listener substitutes one that they handle. For example, a producer sees `DISK_FULL` as
            `KAFKA_STORAGE_ERROR`, and most indeterminate writes as `REQUEST_TIMED_OUT`. `QUORUM_UNAVAILABLE` becomes
            `REQUEST_TIMED_OUT` too. See [Kafka compatibility](kafka.md).
            """;

    private static final String TABLE = """
            | Reason | Meaning | What to do | gRPC status | Retriable | Kafka code | Exit code |
            |---|---|---|---|---|---|---|
            """;

    @Test
    void shouldListEveryReasonWithItsMeaningAndRemedy() {
        FileDescriptorProto file = Descriptors.files().stream()
                .filter(one -> one.getName()
                        .equals(ErrorReason.getDescriptor().getFile().getName()))
                .findFirst()
                .orElseThrow();
        ProtoComments comments = new ProtoComments(file);
        StringBuilder page = new StringBuilder(INTRODUCTION);
        for (EnumValueDescriptor value : ErrorReason.getDescriptor().getValues()) {
            if (value.getNumber() == 0) {
                continue;
            }
            Integer[] path = {ENUM_TYPE_FIELD_NUMBER, value.getType().getIndex(), VALUE_FIELD_NUMBER, value.getIndex()};
            String heading = comments.heading(path);
            if (!heading.isEmpty()) {
                page.append("\n## ").append(heading).append("\n\n").append(TABLE);
            }
            page.append(row(ErrorReason.valueOf(value), comments.paragraphs(value.getName(), path)));
        }

        GeneratedPage.check("docs/reference/errors.md", page.toString());
    }

    private static String row(ErrorReason reason, List<String> comment) {
        assertThat(comment)
                .as("the comment of %s needs two paragraphs: what it means, and what to do", reason)
                .hasSize(2);
        int kafkaCode = ErrorReasons.of(reason).getKafkaCode();
        boolean isKafkas = kafkaCode != -1 || reason == ErrorReason.ERROR_REASON_UNKNOWN_SERVER_ERROR;
        return "| `%s` | %s | %s | %s | %s | %s | %s |\n"
                .formatted(
                        ErrorReasons.name(reason),
                        GeneratedPage.cell(comment.get(0)),
                        GeneratedPage.cell(comment.get(1)),
                        ErrorReasons.grpcCodeName(reason),
                        ErrorReasons.isRetriable(reason) ? "yes" : "no",
                        isKafkas ? kafkaCode : "none",
                        exitCode(ErrorReasons.grpcCode(reason)));
    }

    /** This module cannot see the CLI. Its exit codes never change, and its ExitStatusTest asserts the same mapping. */
    private static int exitCode(Status.Code code) {
        return switch (code) {
            case INVALID_ARGUMENT, OUT_OF_RANGE -> 2;
            case NOT_FOUND -> 3;
            case ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED -> 4;
            case PERMISSION_DENIED, UNAUTHENTICATED -> 5;
            case UNAVAILABLE, DEADLINE_EXCEEDED, RESOURCE_EXHAUSTED -> 6;
            default -> 1;
        };
    }
}
