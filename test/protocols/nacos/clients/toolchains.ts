/** Builds the programs that use the Nacos SDKs, and returns the commands that run them. */
import path from 'node:path';
import { runOrThrow } from '../../../compat/processes.js';
import { cargoBuild, cargoProgram } from '../../../support/cargo.js';
import { buildProject, classpathOf, lightJvm, type Properties } from '../../../support/java.js';
import { installRequirements, pythonOf } from '../../../support/virtual-environment.js';

export interface Toolchain {
  build(): Promise<void>;
  /**
   * @param home the working directory, which also receives the SDK's caches and logs
   * @param properties Java system properties
   */
  command(home: string, properties: Properties): readonly string[];
}

const here = (...names: string[]) => path.join(import.meta.dirname, ...names);

function maven(project: string, main: string, ...overrides: string[]): Toolchain {
  return {
    build: () => buildProject(project, ...overrides),
    command(home, properties) {
      const all = {
        'user.home': home,
        'java.io.tmpdir': home,
        'file.encoding': 'UTF-8',
        'com.alibaba.nacos.client.local.ip': '127.0.0.1',
        ...properties,
      };
      return [
        'java',
        ...lightJvm,
        ...Object.entries(all).map(([name, value]) => `-D${name}=${value}`),
        '-cp',
        classpathOf(project, ...overrides),
        main,
      ];
    },
  };
}

export const java = (version: string) => maven(here('java'), 'verify.Driver', `-Dnacos.version=${version}`);
export const dubbo = maven(here('dubbo'), 'verify.Driver');
export const spring = maven(here('../../../../examples/nacos'), 'example.Greeter');

export const go: Toolchain = {
  async build() {
    await runOrThrow(['go', 'build', '-buildvcs=false', '-o', 'target/driver'], { cwd: here('go') });
  },
  command: () => [here('go/target/driver')],
};

/** @param feature selects the SDK's version in Cargo.toml */
export const rust = (feature: 'v08' | 'v05'): Toolchain => ({
  build: () => cargoBuild(here('rust')),
  command: () => [cargoProgram(here('rust'), `nacos-${feature}`)],
});

export const python: Toolchain = {
  build: () => installRequirements(here('python')),
  command: () => [pythonOf(here('python')), here('python/driver.py')],
};

export const node: Toolchain = {
  async build() {},
  command: () => [process.execPath, here('node/driver.mjs')],
};
