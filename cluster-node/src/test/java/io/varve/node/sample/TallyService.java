// SPDX-License-Identifier: Apache-2.0
package io.varve.node.sample;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Int64Value;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.grpc.protobuf.ProtoUtils;
import io.varve.proto.v1.Authorization;
import io.varve.proto.v1.Operation;
import io.varve.proto.v1.Options;
import io.varve.proto.v1.Resource;

/** What protoc would generate for the tally's service. It is written by hand to keep the service out of Varve's protocol. */
public final class TallyService implements ProtoMethodDescriptorSupplier {
    private static final String NAME = "sample.TallyService";
    private static final Descriptors.FileDescriptor FILE = file();

    public static final DynamicMessage REQUEST =
            DynamicMessage.getDefaultInstance(FILE.findMessageTypeByName("CountRequest"));
    public static final MethodDescriptor<DynamicMessage, Int64Value> COUNT = MethodDescriptor.newBuilder(
                    ProtoUtils.marshaller(REQUEST), ProtoUtils.marshaller(Int64Value.getDefaultInstance()))
            .setType(MethodDescriptor.MethodType.UNARY)
            .setFullMethodName(NAME + "/Count")
            .setSchemaDescriptor(new TallyService())
            .build();
    public static final ServiceDescriptor DESCRIPTOR = ServiceDescriptor.newBuilder(NAME)
            .setSchemaDescriptor(new TallyService())
            .addMethod(COUNT)
            .build();

    private TallyService() {}

    private static Descriptors.FileDescriptor file() {
        Descriptors.FileDescriptor wrappers = Int64Value.getDescriptor().getFile();
        var permission = Authorization.newBuilder()
                .setOperation(Operation.OPERATION_DESCRIBE)
                .setResource(Resource.RESOURCE_CLUSTER);
        var file = FileDescriptorProto.newBuilder()
                .setName("tally.proto")
                .setPackage("sample")
                .addDependency(wrappers.getName());
        file.addMessageTypeBuilder().setName("CountRequest");
        file.addServiceBuilder()
                .setName("TallyService")
                .addMethodBuilder()
                .setName("Count")
                .setInputType("CountRequest")
                .setOutputType(".google.protobuf.Int64Value")
                .getOptionsBuilder()
                .setExtension(Options.authorization, permission.build());
        try {
            return Descriptors.FileDescriptor.buildFrom(file.build(), new Descriptors.FileDescriptor[] {wrappers});
        } catch (Descriptors.DescriptorValidationException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public Descriptors.FileDescriptor getFileDescriptor() {
        return FILE;
    }

    @Override
    public Descriptors.ServiceDescriptor getServiceDescriptor() {
        return FILE.getServices().get(0);
    }

    @Override
    public Descriptors.MethodDescriptor getMethodDescriptor() {
        return getServiceDescriptor().getMethods().get(0);
    }
}
