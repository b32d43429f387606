// SPDX-License-Identifier: Apache-2.0
package io.varve.metadata.ratis;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URL;
import java.net.URLClassLoader;
import org.apache.ratis.thirdparty.io.netty.handler.ssl.OpenSsl;
import org.junit.jupiter.api.Test;

class RatisNativeTlsTest {
    /** Uses a class loader of its own, because another test may have initialized Ratis' Netty without starting a voter. */
    @Test
    void shouldKeepRatisFromLoadingItsNativeTlsLibrary() throws Exception {
        Class.forName(RatisStart.class.getName());
        URL jar = OpenSsl.class.getProtectionDomain().getCodeSource().getLocation();

        try (var loader = new URLClassLoader(new URL[] {jar}, ClassLoader.getPlatformClassLoader())) {
            Object cause = loader.loadClass(OpenSsl.class.getName())
                    .getMethod("unavailabilityCause")
                    .invoke(null);

            assertThat(cause).isInstanceOf(UnsupportedOperationException.class);
        }
    }
}
