// SPDX-License-Identifier: Apache-2.0
package io.varve.cli.schema;

import static io.varve.proto.v1.SchemaServiceGrpc.getAlterSchemaConfigMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getDeleteSchemasMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getDescribeSchemaRegistryMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getGetSchemaMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getGetSchemaVersionMethod;
import static io.varve.proto.v1.SchemaServiceGrpc.getRegisterSchemaMethod;

import io.varve.cli.CommandFailure;
import io.varve.cli.ExitStatus;
import io.varve.cli.Failures;
import io.varve.cli.ProgressLine;
import io.varve.cli.Units;
import io.varve.client.internal.messages.AdminMessages;
import io.varve.proto.v1.AlterSchemaConfigRequest;
import io.varve.proto.v1.DeleteSchemasRequest;
import io.varve.proto.v1.GetSchemaRequest;
import io.varve.proto.v1.RegisterSchemaRequest;
import io.varve.proto.v1.RegisterSchemaResponse;
import io.varve.proto.v1.Schema;
import io.varve.proto.v1.SchemaConfig;
import io.varve.proto.v1.SchemaMode;
import io.varve.proto.v1.SchemaVersion;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** One run of {@code varve schema import}. It does only what is still missing, so it can be repeated. Confined to one thread. */
final class RegistryCopy {
    static final String RESUME =
            "the registry stays in the mode IMPORT; remove the cause and repeat the command, or accept"
                    + " the copy as it is with varve schema mode --set READWRITE";

    private final SourceRegistry source;
    private final AdminMessages target;
    private final ProgressLine progress;
    private final Map<VersionName, String> refusals = new HashMap<>();
    private final List<String> problems = new ArrayList<>();
    private final List<String> flaws = new ArrayList<>();

    /** The names are those of the command's JSON output. */
    record Result(
            int subjects, int versions, int imported, int verified, List<String> warnings, List<String> problems) {}

    RegistryCopy(SourceRegistry source, AdminMessages target, ProgressLine progress) {
        this.source = source;
        this.target = target;
        this.progress = progress;
    }

    Result run(boolean force) throws InterruptedException {
        var registry = target.call(getDescribeSchemaRegistryMethod()).join().getRegistry();
        int existing = registry.getVersions();
        Map<VersionName, Boolean> listed = source.list();
        List<SchemaVersion> versions = source.read(listed);
        List<String> subjects =
                versions.stream().map(SchemaVersion::getSubject).distinct().toList();
        Map<String, SchemaConfig> configs = source.configs(subjects);
        List<SchemaVersion> missing = existing == 0 ? versions : missing(versions);
        SchemaVersion placeholder = placeholder(source.deletedMaxId(versions));
        boolean isLeftOver = placeholder.getId() > 0 && stored(placeholder) != null;
        int foreign = existing - (versions.size() - missing.size()) - (isLeftOver ? 1 : 0);
        if (foreign > 0 && !force) {
            throw conflict(
                    "this registry has " + Units.counted(foreign, "version") + " that the source lacks",
                    "add --force to keep them beside the imported ones");
        }
        SchemaMode before = setMode(SchemaMode.SCHEMA_MODE_IMPORT);
        try {
            each(
                    "importing",
                    missing,
                    version -> await(
                            version,
                            register(version)
                                    .thenAccept(answer -> answer.getWarningsList()
                                            .forEach(warning -> flaws.add(
                                                    VersionName.of(version) + " was imported, but " + warning)))));
            int imported = missing.size() - refusals.size();
            // A version can be deleted only after those that refer to it.
            List<SchemaVersion> deleted = new ArrayList<>(
                    versions.stream().filter(SchemaVersion::getDeleted).toList());
            Collections.reverse(deleted);
            each("soft-deleting", deleted, this::softDelete);
            if (isLeftOver) {
                purge(placeholder);
            }
            if (placeholder.getId() > registry.getMaxId()) {
                register(placeholder).join();
                purge(placeholder);
            }
            configs.forEach(this::configure);
            each("verifying", versions, this::verify);
            int verified = versions.size() - problems.size();
            if (!source.list().equals(listed)) {
                problems.add("versions were added or deleted at the source during the import");
            }
            // An incomplete registry could give the id of a missing schema to another one.
            if (problems.isEmpty()) {
                setMode(before == SchemaMode.SCHEMA_MODE_READONLY ? before : SchemaMode.SCHEMA_MODE_READWRITE);
            }
            List<String> warnings =
                    Stream.concat(source.warnings().stream(), flaws.stream()).toList();
            return new Result(subjects.size(), versions.size(), imported, verified, warnings, problems);
        } catch (CompletionException | CommandFailure e) {
            CommandFailure failure = Failures.of(e);
            throw failure.withHint(failure.hint().isEmpty() ? RESUME : failure.hint() + "; " + RESUME);
        }
    }

    /** Returns the versions that this registry lacks. A conflict fails here, before anything is changed. */
    private List<SchemaVersion> missing(List<SchemaVersion> versions) {
        List<SchemaVersion> missing = new ArrayList<>();
        String hint = "import into an empty registry, or delete the conflicting versions here permanently";
        each("comparing", versions, version -> {
            SchemaVersion stored = stored(version);
            if (stored == null) {
                var request = GetSchemaRequest.newBuilder().setId(version.getId());
                var holder = found(target.call(getGetSchemaMethod(), request.build()));
                if (holder != null && !isSame(holder.getSchema(), version.getSchema())) {
                    throw conflict(
                            "id " + version.getId() + " of " + VersionName.of(version)
                                    + " belongs to another schema in this registry",
                            hint);
                }
                missing.add(version);
            } else if (!isSame(stored, version)) {
                throw conflict(
                        VersionName.of(version) + " (id " + version.getId()
                                + ") differs from that version in this registry (id " + stored.getId() + ")",
                        hint);
            }
        });
        return missing;
    }

    private CompletableFuture<RegisterSchemaResponse> register(SchemaVersion version) {
        var request = RegisterSchemaRequest.newBuilder()
                .setSubject(version.getSubject())
                .setVersion(version.getVersion())
                .setId(version.getId())
                .setSchema(version.getSchema());
        return target.call(getRegisterSchemaMethod(), request.build());
    }

    /** Returns a version whose import and deletion retire this id, because records may carry an id that the source has deleted (R8). */
    private static SchemaVersion placeholder(int id) {
        return SchemaVersion.newBuilder()
                .setSubject("_varve-import")
                .setVersion(1)
                .setId(id)
                .setSchema(Schema.newBuilder().setText("{\"type\":\"fixed\",\"name\":\"RetiredId\",\"size\":1}"))
                .build();
    }

    private void purge(SchemaVersion version) {
        softDelete(version);
        var request = DeleteSchemasRequest.newBuilder()
                .setSubject(version.getSubject())
                .setVersion(version.getVersion())
                .setPermanent(true);
        target.call(getDeleteSchemasMethod(), request.build()).join();
    }

    private void softDelete(SchemaVersion version) {
        SchemaVersion stored = stored(version);
        if (stored != null && !stored.getDeleted()) {
            var request = DeleteSchemasRequest.newBuilder()
                    .setSubject(version.getSubject())
                    .setVersion(version.getVersion());
            await(version, target.call(getDeleteSchemasMethod(), request.build()));
        }
    }

    /** Waits for a change. A refusal is only recorded, so that the other versions are still copied. */
    private void await(SchemaVersion version, CompletableFuture<?> change) {
        try {
            change.join();
        } catch (CompletionException e) {
            CommandFailure failure = Failures.of(e);
            if (!Set.of(ExitStatus.USAGE, ExitStatus.CONFLICT, ExitStatus.NOT_FOUND)
                    .contains(failure.status())) {
                throw failure;
            }
            refusals.put(VersionName.of(version), ": " + failure.message());
        }
    }

    private void configure(String subject, SchemaConfig config) {
        if (!config.equals(SchemaConfig.getDefaultInstance())) {
            progress.show("setting the compatibility level of " + (subject.isEmpty() ? "the registry" : subject));
            var request =
                    AlterSchemaConfigRequest.newBuilder().setSubject(subject).setSet(config);
            target.call(getAlterSchemaConfigMethod(), request.build()).join();
        }
    }

    private void verify(SchemaVersion version) {
        SchemaVersion stored = stored(version);
        if (stored == null || !isSame(stored, version) || stored.getDeleted() != version.getDeleted()) {
            String state = stored == null
                    ? "is missing"
                    : isSame(stored, version) ? "is soft-deleted on one side only" : "differs from the source";
            VersionName name = VersionName.of(version);
            problems.add(name + " (id " + version.getId() + ") " + state + refusals.getOrDefault(name, ""));
        }
    }

    /** Returns the previous mode. */
    private SchemaMode setMode(SchemaMode mode) {
        var request = AlterSchemaConfigRequest.newBuilder()
                .setSet(SchemaConfig.newBuilder().setMode(mode))
                .setForce(true);
        return target.call(getAlterSchemaConfigMethod(), request.build())
                .join()
                .getPrevious()
                .getMode();
    }

    private @Nullable SchemaVersion stored(SchemaVersion version) {
        var answer = found(target.call(
                getGetSchemaVersionMethod(),
                VersionName.of(version).request().setIncludeDeleted(true).build()));
        return answer == null ? null : answer.getVersion();
    }

    private void each(String doing, List<SchemaVersion> versions, Consumer<SchemaVersion> step) {
        for (int i = 0; i < versions.size(); i++) {
            progress.show(doing + " version " + (i + 1) + " of " + versions.size());
            step.accept(versions.get(i));
        }
    }

    private static <T> @Nullable T found(CompletableFuture<T> lookup) {
        try {
            return lookup.join();
        } catch (CompletionException e) {
            // A subject whose name this registry refuses does not exist here either.
            if (Set.of(ExitStatus.NOT_FOUND, ExitStatus.USAGE)
                    .contains(Failures.of(e).status())) {
                return null;
            }
            throw e;
        }
    }

    private static boolean isSame(SchemaVersion one, SchemaVersion other) {
        return one.getId() == other.getId() && isSame(one.getSchema(), other.getSchema());
    }

    /** Compares what decoding depends on. The registry may print the metadata differently. */
    private static boolean isSame(Schema one, Schema other) {
        return one.getType() == other.getType()
                && one.getText().equals(other.getText())
                && one.getReferencesList().equals(other.getReferencesList());
    }

    private static CommandFailure conflict(String message, String hint) {
        return new CommandFailure(ExitStatus.CONFLICT, "IMPORT_CONFLICT", message + ", so nothing was imported", hint);
    }
}
