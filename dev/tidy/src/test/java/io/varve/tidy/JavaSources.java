// SPDX-License-Identifier: Apache-2.0
package io.varve.tidy;

import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.LineMap;
import com.sun.source.tree.MemberSelectTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.Tree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreePathScanner;
import com.sun.source.util.Trees;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.JavaCompiler;
import javax.tools.StandardJavaFileManager;
import javax.tools.ToolProvider;
import org.jspecify.annotations.Nullable;

/** Reads sources with the compiler's own parser: what is a method, and where does it end. */
final class JavaSources {
    /** @param parameters of a class's constructor; 0 for anything else */
    record Element(Path file, int line, String name, Kind kind, int lines, int parameters) {}

    enum Kind {
        TYPE,
        METHOD,
        CONSTRUCTOR,
        SLEEP
    }

    private JavaSources() {}

    static List<Element> elements(List<Path> files) {
        JavaCompiler compiler = ToolProvider.getSystemJavaCompiler();
        try (StandardJavaFileManager manager = compiler.getStandardFileManager(null, null, null)) {
            JavacTask task = (JavacTask) compiler.getTask(
                    null, manager, null, List.of("-proc:none"), null, manager.getJavaFileObjectsFromPaths(files));
            SourcePositions positions = Trees.instance(task).getSourcePositions();
            List<Element> elements = new ArrayList<>();
            for (CompilationUnitTree unit : task.parse()) {
                new Scanner(unit, positions, elements).scan(unit, null);
            }
            return elements;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Scanner extends TreePathScanner<@Nullable Void, @Nullable Void> {
        private final CompilationUnitTree unit;
        private final Path file;
        private final SourcePositions positions;
        private final List<Element> elements;

        Scanner(CompilationUnitTree unit, SourcePositions positions, List<Element> elements) {
            this.unit = unit;
            this.file = Path.of(unit.getSourceFile().toUri());
            this.positions = positions;
            this.elements = elements;
        }

        @Override
        public @Nullable Void visitClass(ClassTree type, @Nullable Void unused) {
            if (!type.getSimpleName().isEmpty()) {
                add(type, type.getSimpleName().toString(), Kind.TYPE, 0);
            }
            return super.visitClass(type, unused);
        }

        @Override
        public @Nullable Void visitMethod(MethodTree method, @Nullable Void unused) {
            boolean constructor = method.getReturnType() == null;
            ClassTree type = (ClassTree) getCurrentPath().getParentPath().getLeaf();
            String owner = type.getSimpleName().toString();
            add(
                    method,
                    constructor ? owner : owner + "." + method.getName(),
                    constructor ? Kind.CONSTRUCTOR : Kind.METHOD,
                    constructor && type.getKind() != Tree.Kind.RECORD
                            ? method.getParameters().size()
                            : 0);
            return super.visitMethod(method, unused);
        }

        @Override
        public @Nullable Void visitMethodInvocation(MethodInvocationTree call, @Nullable Void unused) {
            // The name comes first, because printing the target of a chained call prints the whole chain.
            if (call.getMethodSelect() instanceof MemberSelectTree target
                    && target.getIdentifier().contentEquals("sleep")
                    && target.getExpression().toString().matches("Thread|(TimeUnit\\.)?[A-Z]+SECONDS")) {
                add(call, target.toString(), Kind.SLEEP, 0);
            }
            return super.visitMethodInvocation(call, unused);
        }

        private void add(Tree tree, String name, Kind kind, int parameters) {
            LineMap map = unit.getLineMap();
            int first = (int) map.getLineNumber(positions.getStartPosition(unit, tree));
            int last = (int) map.getLineNumber(positions.getEndPosition(unit, tree));
            elements.add(new Element(file, first, name, kind, last - first + 1, parameters));
        }
    }
}
