// SPDX-License-Identifier: Apache-2.0
package io.varve.client.internal;

import com.google.protobuf.RuntimeVersion;
import io.varve.client.ErrorCode;
import io.varve.client.ErrorDetails;
import io.varve.client.Outcome;
import io.varve.client.errors.UnsupportedVersionException;
import java.lang.module.ModuleDescriptor.Version;
import java.net.URL;
import java.security.CodeSource;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Checks the versions of the client's dependencies, which an application may override. An older version would otherwise fail later, on one
 * of the client's threads. This class accesses them only by reflection. <i>Thread-safe.</i>
 */
public final class Libraries {
    private static final String PROTOBUF = "protobuf-java";

    /** Generated code refuses a runtime older than the one it was generated for. The compiler inlines these constants. */
    private static final String PROTOBUF_OLDEST =
            RuntimeVersion.MAJOR + "." + RuntimeVersion.MINOR + "." + RuntimeVersion.PATCH;

    /** A class of each module that the client uses, and the oldest version of it that works. */
    private static final List<Module> MODULES = List.of(
            new Module("grpc-api", "io.grpc.ManagedChannel", "1.68.0"),
            new Module("grpc-core", "io.grpc.internal.GrpcUtil", "1.68.0"),
            new Module("grpc-netty", "io.grpc.netty.NettyChannelBuilder", "1.68.0"),
            new Module("grpc-protobuf", "io.grpc.protobuf.ProtoUtils", "1.68.0"),
            new Module("grpc-stub", "io.grpc.stub.ClientCalls", "1.68.0"),
            new Module("netty-buffer", "io.netty.buffer.ByteBuf", "4.2.0"),
            new Module("netty-codec-http2", "io.netty.handler.codec.http2.Http2Connection", "4.2.0"),
            new Module("netty-common", "io.netty.util.Version", "4.2.0"),
            new Module("netty-transport", "io.netty.channel.Channel", "4.2.0"),
            new Module(PROTOBUF, "com.google.protobuf.Message", PROTOBUF_OLDEST));

    private Libraries() {}

    private record Module(String name, String aClass, String oldest) {}

    /** A system property that is set in a native image, where classes cannot be looked up by name. */
    private static final String NATIVE_IMAGE = "org.graalvm.nativeimage.imagecode";

    /**
     * Compares what is on the class path with what the client needs.
     *
     * @throws UnsupportedVersionException naming each library that is missing or too old, and the version needed
     */
    public static void check() {
        if (System.getProperty(NATIVE_IMAGE) == null) {
            check(versions());
        }
    }

    /** @param found the version of each module; an empty version is unknown, and passes the check */
    static void check(Map<String, String> found) {
        List<String> wrong = new ArrayList<>();
        for (Module module : MODULES) {
            String version = found.get(module.name);
            if (version == null) {
                wrong.add(module.name + " is missing, but at least " + module.oldest + " is required");
            } else if (isOlder(version, module.oldest)) {
                wrong.add(module.name + " is " + version + ", but at least " + module.oldest + " is required");
            }
        }
        if (!wrong.isEmpty()) {
            throw new UnsupportedVersionException(new ErrorDetails(
                    ErrorCode.FAILED_PRECONDITION,
                    "UNSUPPORTED_VERSION",
                    "the class path has libraries that are incompatible with the Varve client: "
                            + String.join("; ", wrong),
                    "import grpc-bom, netty-bom and protobuf-bom in the required versions, before the dependency that"
                            + " selects the older ones",
                    false,
                    Outcome.NOT_APPLIED,
                    Map.copyOf(found),
                    null));
        }
    }

    /** Returns the versions on the class path, for an error message. */
    static String found() {
        return versions().entrySet().stream()
                .map(e -> e.getKey() + " " + (e.getValue().isEmpty() ? "of unknown version" : e.getValue()))
                .collect(Collectors.joining(", "));
    }

    private static Map<String, String> versions() {
        Map<String, String> versions = new LinkedHashMap<>();
        for (Module module : MODULES) {
            String version = version(module);
            if (version != null) {
                versions.put(module.name, version);
            }
        }
        return versions;
    }

    private static @Nullable String version(Module module) {
        try {
            Class<?> found = Class.forName(module.aClass, false, Libraries.class.getClassLoader());
            if (module.name.equals(PROTOBUF)) {
                return protobuf(found);
            }
            String version = found.getPackage().getImplementationVersion();
            // A repackaged library has no manifest, or one that states the application's version.
            return version == null || isPackedWithOthers(found) ? "" : version;
        } catch (ClassNotFoundException | LinkageError e) {
            return null;
        }
    }

    /** Returns whether the jar of a class contains more than one of the modules. */
    private static boolean isPackedWithOthers(Class<?> found) {
        URL location = location(found);
        return location != null
                && MODULES.stream()
                                .filter(module -> location.toString().equals(String.valueOf(locationOf(module))))
                                .count()
                        > 1;
    }

    private static @Nullable URL locationOf(Module module) {
        try {
            return location(Class.forName(module.aClass, false, Libraries.class.getClassLoader()));
        } catch (ClassNotFoundException | LinkageError e) {
            return null;
        }
    }

    private static @Nullable URL location(Class<?> found) {
        CodeSource source = found.getProtectionDomain().getCodeSource();
        return source == null ? null : source.getLocation();
    }

    /** Returns protobuf's version. Its manifest lacks an implementation version, but RuntimeVersion has it since 4.26. */
    private static String protobuf(Class<?> message) {
        try {
            Class<?> runtime = Class.forName("com.google.protobuf.RuntimeVersion", true, message.getClassLoader());
            return runtime.getField("MAJOR").get(null) + "."
                    + runtime.getField("MINOR").get(null) + "."
                    + runtime.getField("PATCH").get(null);
        } catch (ClassNotFoundException e) {
            return "3";
        } catch (ReflectiveOperationException | LinkageError e) {
            return "";
        }
    }

    private static boolean isOlder(String version, String oldest) {
        return version.matches("\\d.*") && Version.parse(version).compareTo(Version.parse(oldest)) < 0;
    }
}
