// SPDX-License-Identifier: Apache-2.0
package io.varve.grpc.control;

import io.grpc.BindableService;
import io.varve.broker.schema.SchemaOperations;
import io.varve.grpc.call.ServiceBinder;
import io.varve.proto.v1.SchemaServiceGrpc;
import java.util.concurrent.Executor;

/** Binds the service of the schema registry to its operations. */
public final class SchemaServices {
    private SchemaServices() {}

    public static BindableService of(SchemaOperations schemas, Executor replies) {
        return new ServiceBinder(SchemaServiceGrpc.getServiceDescriptor(), replies)
                .async(SchemaServiceGrpc.getListSubjectsMethod(), schemas::listSubjects)
                .async(SchemaServiceGrpc.getDescribeSubjectMethod(), schemas::describeSubject)
                .async(SchemaServiceGrpc.getListSchemasMethod(), schemas::listSchemas)
                .async(SchemaServiceGrpc.getGetSchemaVersionMethod(), schemas::getSchemaVersion)
                .async(SchemaServiceGrpc.getGetSchemaMethod(), schemas::getSchema)
                .async(SchemaServiceGrpc.getListReferencingSchemasMethod(), schemas::listReferencingSchemas)
                .async(SchemaServiceGrpc.getLookupSchemaMethod(), schemas::lookupSchema)
                .async(SchemaServiceGrpc.getRegisterSchemaMethod(), schemas::registerSchema)
                .async(SchemaServiceGrpc.getCheckSchemaMethod(), schemas::checkSchema)
                .async(SchemaServiceGrpc.getDiffSchemaVersionsMethod(), schemas::diffSchemaVersions)
                .async(SchemaServiceGrpc.getDeleteSchemasMethod(), schemas::deleteSchemas)
                .async(SchemaServiceGrpc.getDescribeSchemaConfigMethod(), schemas::describeSchemaConfig)
                .async(SchemaServiceGrpc.getAlterSchemaConfigMethod(), schemas::alterSchemaConfig)
                .async(SchemaServiceGrpc.getDecodeValuesMethod(), schemas::decodeValues)
                .async(SchemaServiceGrpc.getEncodeValuesMethod(), schemas::encodeValues)
                .async(SchemaServiceGrpc.getDescribeSchemaRegistryMethod(), schemas::describeSchemaRegistry)
                .async(SchemaServiceGrpc.getSetSchemaTopicMethod(), schemas::setSchemaTopic);
    }
}
