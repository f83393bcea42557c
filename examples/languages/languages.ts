/** How to build and start the greeter of each language. */
import path from 'node:path';
import { fileURLToPath } from 'node:url';
import { runOrThrow } from '../../test/compat/processes.js';

export interface Launch {
  readonly program: string;
  readonly args: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
}

export interface Language {
  /** The exit code after a clean shutdown on SIGTERM. */
  readonly exitCode: number;
  /**
   * @param directory a temporary directory
   * @param ca the CA certificate to trust, if the cluster uses TLS
   */
  build(directory: string, ca: string | undefined): Promise<Launch>;
}

const example = (name: string) => fileURLToPath(new URL(`../${name}`, import.meta.url));

export const languages = {
  python: {
    exitCode: 0,
    async build(_directory, ca) {
      await runOrThrow(['python3', '-c', 'import sys; assert sys.version_info >= (3, 10), "needs Python 3.10"']);
      return { program: 'python3', args: ['-B', example('python/greeter.py')], env: { SSL_CERT_FILE: ca } };
    },
  },
  go: {
    exitCode: 0,
    async build(directory, ca) {
      const program = path.join(directory, 'greeter');
      await runOrThrow(['go', 'build', '-buildvcs=false', '-o', program], { cwd: example('go') });
      return { program, args: [], env: { SSL_CERT_FILE: ca } };
    },
  },
  java: {
    exitCode: 143,
    async build(directory, ca) {
      await runOrThrow(['mvn', '-q', '-B', 'package'], { cwd: example('java') });
      const args = ['-jar', example('java/target/greeter.jar')];
      if (ca === undefined) return { program: 'java', args };
      const store = path.join(directory, 'quorate.p12');
      await runOrThrow([
        'keytool',
        '-importcert',
        '-noprompt',
        '-file',
        ca,
        '-keystore',
        store,
        '-storepass',
        'changeit',
      ]);
      const trust = [`-Djavax.net.ssl.trustStore=${store}`, '-Djavax.net.ssl.trustStorePassword=changeit'];
      return { program: 'java', args: [...trust, ...args] };
    },
  },
} satisfies Record<string, Language>;
