// SPDX-License-Identifier: Apache-2.0
package io.varve.schemas.registry;

import static io.varve.proto.v1.Operation.OPERATION_READ;
import static io.varve.proto.v1.Resource.RESOURCE_SUBJECT;

import io.varve.broker.error.BrokerException;
import io.varve.broker.schema.SchemaRef;
import io.varve.broker.security.Caller;
import io.varve.proto.AclWords;
import io.varve.schemas.core.Queries;
import io.varve.schemas.core.SchemaError;

/** Answers for an id that a caller does not find. The answer is the same whether the schema is absent or hidden by ACLs (R16). */
final class HiddenSchemas {
    /** The key of the principal in the error's metadata, present unless the id is known not to be one of the expected subject. */
    private static final String HIDDEN_FROM = "may_be_hidden_from";

    private HiddenSchemas() {}

    /**
     * @param all sees every subject
     * @param subject the subject in which the caller expects the id; empty for none
     * @throws BrokerException if the caller may not read that subject
     */
    static BrokerException miss(Caller caller, Queries all, SchemaRef id, String subject) {
        if (!subject.isEmpty()) {
            caller.require(OPERATION_READ, RESOURCE_SUBJECT, subject);
        }
        // Only operators see this denial, in `varve acl denied` and in the audit log.
        all.find(id, "").ifPresent(hidden -> caller.may(OPERATION_READ, RESOURCE_SUBJECT, hidden.subject()));
        if (caller.sees(OPERATION_READ, RESOURCE_SUBJECT, AclWords.ANY)) {
            return Queries.unknownId(id);
        }
        BrokerException miss = SchemaError.SCHEMA_NOT_FOUND.exception(
                "Schema " + id + " not found, or " + caller.principal() + " may not read its subject",
                "an operator can see a missing permission with `varve acl denied`");
        return all.hasSubject(subject)
                ? miss
                : new BrokerException(miss.error().toBuilder()
                        .putMetadata(HIDDEN_FROM, caller.principal())
                        .build());
    }
}
