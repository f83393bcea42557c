/**
 * Installs the tools that `npm run verify -- consul` tests, into QUORATE_CONSUL_TOOLS or a temporary directory. Nothing
 * else on the system changes. Installed tools are kept; remove the directory to start over.
 *
 * Usage: node test/protocols/consul/tools/install.mjs [NAME…]
 */
import { spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { downloadVariables } from '../../../../tools/download-variables.mjs';

export const folder = process.env.QUORATE_CONSUL_TOOLS || path.join(tmpdir(), 'quorate-consul-tools');
const bin = path.join(folder, 'bin');

/** Installers by tool name. Each gets an empty working directory and puts its program into `bin`. */
const programs = {
  /**
   * Debian's build lacks `consul_sd_configs`. The build tags omit all other service discovery plugins, which saves most
   * of the build time.
   */
  prometheus(place) {
    const tags = ['-tags', 'remove_all_sd,enable_consul_sd'];
    run('go', ['install', ...tags, 'github.com/prometheus/prometheus/cmd/prometheus@v0.316.0'], place, {
      GOBIN: place,
    });
    link('prometheus', path.join(place, 'prometheus'));
  },
  'consul-template'(place) {
    run('go', ['install', 'github.com/hashicorp/consul-template@v0.41.1'], place, { GOBIN: place });
    link('consul-template', path.join(place, 'consul-template'));
  },
  /** The client library of Spring Cloud Consul. `consul-api-java File.java` runs a program against it. */
  'consul-api-java'(place) {
    const dependency =
      '<dependency><groupId>com.ecwid.consul</groupId><artifactId>consul-api</artifactId><version>1.4.5</version></dependency>';
    writeFileSync(
      path.join(place, 'pom.xml'),
      `<project><modelVersion>4.0.0</modelVersion><groupId>quorate</groupId><artifactId>tools</artifactId><version>1</version><dependencies>${dependency}</dependencies></project>\n`,
    );
    const plugin = 'org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies';
    run('mvn', ['--batch-mode', '--quiet', plugin, '-DoutputDirectory=jars'], place);
    script('consul-api-java', `exec java -cp '${place}/jars/*' "$@"`);
  },
  /** The application in spring/. After changing it, remove the program from `bin` and install it again. */
  'spring-cloud-consul'(place) {
    cpSync(fileURLToPath(new URL('spring', import.meta.url)), place, { recursive: true });
    run(
      'mvn',
      ['--batch-mode', '--quiet', 'compile', 'dependency:build-classpath', '-Dmdep.outputFile=classpath'],
      place,
    );
    const classpath = `${place}/target/classes:${readFileSync(path.join(place, 'classpath'), 'utf8')}`;
    const flags = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xmx256m';
    script('spring-cloud-consul', `exec java ${flags} -cp '${classpath}' verify.Application "$@"`);
  },
  /** PostgreSQL itself must be installed on the system. */
  patroni(place) {
    // PostgreSQL refuses to run as root, and other users may not be able to read a Python in root's home directory.
    const python = existsSync('/usr/bin/python3') ? '/usr/bin/python3' : 'python3';
    run(python, ['-m', 'venv', place], place);
    const packages = ['patroni[consul]==4.1.5', 'psycopg[binary]==3.2.13'];
    run(path.join(place, 'bin/pip'), ['install', '--quiet', ...packages], place);
    link('patroni', path.join(place, 'bin/patroni'));
  },
  /** From conda-forge, because Traefik's Go module is incomplete and does not build on its own. */
  traefik(place) {
    const prefix = path.join(place, 'conda');
    run(
      'micromamba',
      ['create', '-q', '-y', '-p', prefix, '--override-channels', '-c', 'conda-forge', 'traefik=3.7.1'],
      place,
    );
    link('traefik', path.join(prefix, 'bin/traefik'));
  },
};

/** Runs a command and returns its stdout. Its stderr is passed through. */
function run(command, args, cwd, env = {}) {
  const stdio = ['ignore', 'pipe', 'inherit'];
  const { error, status, stdout } = spawnSync(command, args, {
    cwd,
    stdio,
    env: { ...process.env, ...downloadVariables(), ...env },
  });
  if (error) throw error;
  if (status !== 0) throw new Error(`${command} ${args.join(' ')}: exit code ${status}\n${stdout}`);
  return stdout.toString();
}

function link(name, target) {
  rmSync(path.join(bin, name), { force: true });
  symlinkSync(target, path.join(bin, name));
}

function script(name, line) {
  writeFileSync(path.join(bin, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
}

function install(names) {
  mkdirSync(bin, { recursive: true });
  for (const name of names) {
    if (existsSync(path.join(bin, name))) {
      console.log(`${name}: already installed`);
      continue;
    }
    const place = path.join(folder, name);
    rmSync(place, { recursive: true, force: true });
    mkdirSync(place);
    try {
      programs[name](place);
      console.log(`${name}: installed`);
    } catch (error) {
      console.error(`${name}: NOT INSTALLED: ${error.message}`);
      process.exitCode = 1;
    }
  }
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  const asked = process.argv.slice(2);
  const unknown = asked.filter((name) => !Object.hasOwn(programs, name));
  if (unknown.length > 0) {
    console.error(`unknown tool ${unknown.join(', ')}; choose from ${Object.keys(programs).join(', ')}`);
    process.exitCode = 2;
  } else install(asked.length > 0 ? asked : Object.keys(programs));
}
