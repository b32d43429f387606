// SPDX-License-Identifier: Apache-2.0
package io.varve.it.soak;

import java.awt.Color;
import java.awt.Font;
import java.awt.Graphics2D;
import java.awt.RenderingHints;
import java.awt.image.BufferedImage;
import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.DoubleUnaryOperator;
import javax.imageio.ImageIO;

/** Time series, grouped into charts, and their picture. Confined to one thread. */
final class Charts {
    private static final int WIDTH = 800;
    private static final int HEIGHT = 240;
    private static final int LEFT = 60;
    private static final int TOP = 30;
    private static final int PLOT_WIDTH = WIDTH - LEFT - 30;
    private static final int PLOT_HEIGHT = HEIGHT - TOP - 30;
    private static final int[] COLOURS = {0x1f5fa8, 0xc2410c, 0x15803d, 0x7e22ce};

    private final Map<String, Map<String, NavigableMap<Long, Double>>> charts = new LinkedHashMap<>();
    private final NavigableMap<Long, Long> outages = new TreeMap<>();

    /** Adds a value, unless it is NaN. A chart whose title ends in "ms" has a logarithmic scale. */
    void add(String chart, String series, long second, double value) {
        NavigableMap<Long, Double> values = series(chart, series);
        if (!Double.isNaN(value)) {
            values.put(second, value);
        }
    }

    NavigableMap<Long, Double> series(String chart, String series) {
        return charts.computeIfAbsent(chart, title -> new TreeMap<>()).computeIfAbsent(series, name -> new TreeMap<>());
    }

    /** Shades the time from a node's stop until the ISRs are full again. */
    void outage(long fromSecond, long toSecond) {
        outages.put(fromSecond, toSecond);
    }

    void write(Path directory, long seconds) throws IOException {
        List<String> rows = new ArrayList<>(List.of("chart,series,second,value"));
        charts.forEach((chart, all) -> all.forEach((series, values) ->
                values.forEach((second, value) -> rows.add(chart + "," + series + "," + second + "," + value))));
        Files.write(directory.resolve("soak.csv"), rows);

        var image =
                new BufferedImage(2 * WIDTH, Math.max(1, (charts.size() + 1) / 2) * HEIGHT, BufferedImage.TYPE_INT_RGB);
        Graphics2D page = image.createGraphics();
        page.setRenderingHint(RenderingHints.KEY_ANTIALIASING, RenderingHints.VALUE_ANTIALIAS_ON);
        page.setFont(new Font(Font.SANS_SERIF, Font.PLAIN, 13));
        page.fillRect(0, 0, image.getWidth(), image.getHeight());
        int index = 0;
        for (var chart : charts.entrySet()) {
            Graphics2D panel = (Graphics2D) page.create(index % 2 * WIDTH, index / 2 * HEIGHT, WIDTH, HEIGHT);
            draw(panel, chart.getKey(), chart.getValue(), Math.max(1, seconds));
            index++;
        }
        ImageIO.write(image, "png", directory.resolve("soak.png").toFile());
    }

    private void draw(Graphics2D panel, String title, Map<String, NavigableMap<Long, Double>> all, long seconds) {
        panel.setColor(new Color(0xfdf0dc));
        outages.forEach(
                (from, to) -> panel.fillRect(x(from, seconds), TOP, x(to, seconds) - x(from, seconds), PLOT_HEIGHT));
        double highest = all.values().stream()
                .flatMap(values -> values.values().stream())
                .reduce(1.0, Math::max);
        double step = roundUp(highest / 5);
        boolean logarithmic = title.endsWith(" ms");
        DoubleUnaryOperator fifths = value -> logarithmic ? Math.min(5, Math.log10(Math.max(1, value))) : value / step;
        for (int line = 0; line <= 5; line++) {
            panel.setColor(Color.LIGHT_GRAY);
            panel.drawLine(LEFT, y(line), LEFT + PLOT_WIDTH, y(line));
            panel.setColor(Color.BLACK);
            panel.drawString(label(logarithmic ? Math.pow(10, line) : line * step), 8, y(line) + 4);
        }
        double minutes = roundUp(seconds / 60.0 / 8);
        for (int tick = 0; tick * minutes * 60 <= seconds; tick++) {
            panel.drawString(
                    label(tick * minutes) + " min", x(Math.round(tick * minutes * 60), seconds) - 18, HEIGHT - 12);
        }
        panel.drawString(title, LEFT, TOP - 10);
        int index = 0;
        for (var series : all.entrySet()) {
            panel.setColor(new Color(COLOURS[index % COLOURS.length]));
            panel.drawString(series.getKey(), WIDTH - 90 * (all.size() - index++), TOP - 10);
            NavigableMap<Long, Double> values = series.getValue();
            panel.drawPolyline(
                    values.keySet().stream()
                            .mapToInt(second -> x(second, seconds))
                            .toArray(),
                    values.values().stream()
                            .mapToInt(value -> y(fifths.applyAsDouble(value)))
                            .toArray(),
                    values.size());
        }
    }

    private static int x(long second, long seconds) {
        return LEFT + (int) (PLOT_WIDTH * second / seconds);
    }

    private static int y(double fifths) {
        return TOP + (int) (PLOT_HEIGHT * (1 - fifths / 5));
    }

    /** Rounds up to one significant digit. */
    private static double roundUp(double value) {
        double unit = Math.pow(10, Math.floor(Math.log10(value)));
        return Math.ceil(value / unit) * unit;
    }

    private static String label(double value) {
        return new BigDecimal(value, new MathContext(3)).stripTrailingZeros().toPlainString();
    }
}
