// SPDX-License-Identifier: Apache-2.0
package io.varve.it.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.varve.it.process.Commands;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.WebDriverException;
import org.openqa.selenium.WebElement;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;

/** Headless Chromium, which can reach nothing but loopback. Confined to one thread. */
public final class Browser implements AutoCloseable {
    /** Another site's name, which this browser resolves to loopback. */
    static final String REBOUND_HOST = "rebound.test";

    private static final Duration TIMEOUT = Duration.ofSeconds(90);

    private final ChromeDriver driver;

    public Browser() {
        this(Map.of(), Map.of());
    }

    /** Returns a browser that shows this certificate to every server that asks for one. Its store is in the directory. */
    public static Browser showing(Path certificate, Path key, Path directory) throws IOException {
        String store = "sql:" + Files.createDirectories(directory.resolve(".pki/nssdb"));
        String both = directory.resolve("client.p12").toString();
        Commands.run(List.of(
                "openssl",
                "pkcs12",
                "-export",
                "-in",
                "" + certificate,
                "-inkey",
                "" + key,
                "-out",
                both,
                "-passout",
                "pass:"));
        Commands.run(List.of(Commands.assumed("certutil"), "-N", "--empty-password", "-d", store));
        Commands.run(List.of("pk12util", "-i", both, "-W", "", "-d", store));
        var anyCertificate = Map.of("*,*", Map.of("setting", Map.of("filters", List.of(Map.of()))));
        return new Browser(
                Map.of("HOME", directory.toString()),
                Map.of("profile.content_settings.exceptions.auto_select_certificate", anyCertificate));
    }

    private Browser(Map<String, String> environment, Map<String, Object> preferences) {
        ChromeOptions options = new ChromeOptions()
                .setBinary(Commands.assumed("chromium"))
                .addArguments(
                        "--headless",
                        "--disable-gpu",
                        "--disable-dev-shm-usage",
                        "--disable-background-networking",
                        "--disable-component-update",
                        "--disable-sync",
                        "--disable-quic",
                        "--no-first-run",
                        "--no-proxy-server",
                        "--host-resolver-rules=MAP " + REBOUND_HOST + " 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
        if ("root".equals(System.getProperty("user.name"))) {
            options.addArguments("--no-sandbox"); // else it does not start
        }
        options.setAcceptInsecureCerts(true); // of a test's own authority
        options.setScriptTimeout(TIMEOUT);
        options.setExperimentalOption("prefs", preferences);
        driver = new ChromeDriver(
                new ChromeDriverService.Builder()
                        .usingDriverExecutable(new File(Commands.assumed("chromedriver")))
                        .withEnvironment(environment)
                        .build(),
                options);
    }

    public Browser open(String address) {
        driver.get(address);
        return this;
    }

    /** Waits until the page shows all of these, and returns its text with single spaces. */
    public String sees(String... texts) {
        AtomicReference<String> page = new AtomicReference<>("");
        await().atMost(TIMEOUT)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100))
                .untilAsserted(() -> {
                    page.set(script("return document.body.innerText").replaceAll("\\s+", " "));
                    assertThat(page.get()).contains(texts);
                });
        return String.valueOf(page.get());
    }

    /** Waits until an expression of JavaScript is true. */
    public void until(String condition) {
        await(condition)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> script("return " + condition).equals("true"));
    }

    public String script(String code, Object... arguments) {
        return String.valueOf(driver.executeScript(code, arguments));
    }

    /** Into whatever has the focus; a line feed is Enter. */
    public Browser type(String text) {
        new Actions(driver)
                .sendKeys(text.replace("\t", Keys.TAB).replace("\n", Keys.ENTER))
                .perform();
        return this;
    }

    /** Goes by the Tab key to the link or button with this text, or the field of this name. */
    public Browser tabTo(String name) {
        sees("Varve");
        await("the focus on " + name)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(1))
                .until(() -> focused().equals(name) || type("\t").focused().equals(name));
        return this;
    }

    public Browser press(String name) {
        return tabTo(name).type("\n");
    }

    /** Clicks with the mouse on the link or button with this text, or the field of this name; in the dialog if one is open. */
    public Browser click(String name) {
        return click(name, "a, button, input, select, option, summary, textarea");
    }

    /** Clicks on a tab within the page, whose text may also be that of a link in the header. */
    public Browser clickTab(String name) {
        return click(name, ".views a");
    }

    private Browser click(String name, String selector) {
        String find = """
                const all = (document.querySelector('dialog[open]') ?? document).querySelectorAll(arguments[1]);
                return [...all].find(it => (it.name || it.textContent) === arguments[0] && !it.disabled)""";
        await("a click on " + name)
                .atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(50))
                .ignoreExceptionsInstanceOf(WebDriverException.class) // An update moved or replaced the element.
                .until(() -> {
                    WebElement found = (WebElement) driver.executeScript(find, name, selector);
                    if (found != null) {
                        found.click();
                    }
                    return found != null;
                });
        return this;
    }

    /** Moves the mouse to the centre of an element, and clicks there. */
    void clickCentre(String selector) {
        String box =
                "const it = document.querySelector(arguments[0]); it.scrollIntoView(); const box = it.getBoundingClientRect();";
        double x = Double.parseDouble(script(box + "return box.x + box.width / 2", selector));
        double y = Double.parseDouble(script(box + "return box.y + box.height / 2", selector));
        for (String type : List.of("mouseMoved", "mousePressed", "mouseReleased")) {
            cdp("Input.dispatchMouseEvent", Map.of("type", type, "x", x, "y", y, "button", "left", "clickCount", 1));
        }
    }

    /** Replaces the text of the field that has the focus. */
    public Browser retype(String text) {
        new Actions(driver)
                .keyDown(Keys.CONTROL)
                .sendKeys("a")
                .keyUp(Keys.CONTROL)
                .sendKeys(Keys.BACK_SPACE)
                .perform();
        return type(text);
    }

    /** Returns the text of the page's first frame. */
    String frameText() {
        driver.switchTo().frame(0);
        try {
            return script("return document.body.innerText");
        } finally {
            driver.switchTo().defaultContent();
        }
    }

    /** Sends a command of the Chrome DevTools Protocol. */
    public Map<String, Object> cdp(String command, Map<String, Object> parameters) {
        return driver.executeCdpCommand(command, parameters);
    }

    public String focused() {
        return script("const it = document.activeElement; return it.name || it.textContent");
    }

    /** Dark on a phone and light on a desk the page fits, and axe finds no fault. Pictures go to {@code target/screenshots}. */
    public void looksRight(String name) throws IOException {
        if (script("return typeof axe").equals("undefined")) {
            try (InputStream axe = Objects.requireNonNull(Browser.class.getResourceAsStream("/axe.min.js"))) {
                script(new String(axe.readAllBytes(), UTF_8));
            }
        }
        for (int width : List.of(390, 1440)) {
            driver.executeCdpCommand(
                    "Emulation.setEmulatedMedia",
                    Map.of(
                            "features",
                            List.of(Map.of("name", "prefers-color-scheme", "value", width == 390 ? "dark" : "light"))));
            driver.executeCdpCommand(
                    "Emulation.setDeviceMetricsOverride",
                    Map.of(
                            "width",
                            width,
                            "height",
                            width == 390 ? 1700 : 1000,
                            "deviceScaleFactor",
                            1,
                            "mobile",
                            width == 390));
            Files.write(
                    Files.createDirectories(Path.of("target", "screenshots")).resolve(name + "-" + width + ".png"),
                    driver.getScreenshotAs(OutputType.BYTES));
            assertThat(Integer.parseInt(script("return document.documentElement.scrollWidth")))
                    .as("width of %s", name)
                    .isLessThanOrEqualTo(width);
            assertThat(
                            script(
                                    "return axe.run().then(all => all.violations.map(one => one.id + one.nodes[0].html).join())"))
                    .as("faults of %s at %d", name, width)
                    .isEmpty();
        }
    }

    @Override
    public void close() {
        driver.quit();
    }
}
