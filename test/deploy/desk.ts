/**
 * A scratch directory with the files that docs/operations/deploy.md uses from a checkout, and a shell that runs in it.
 */
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { root } from '../docs/page.js';
import { images, podmanEnvironment, succeed } from './podman.js';
import { page } from './site.js';

export class Desk {
  readonly directory = mkdtempSync(path.join(tmpdir(), 'quorate-'));

  constructor() {
    cpSync(path.join(root, 'deploy'), this.file('deploy'), { recursive: true });
  }

  get ca(): string {
    return readFileSync(this.file('certs/ca.crt'), 'utf8');
  }

  get rootPassword(): string {
    return readFileSync(this.file('certs/root.password'), 'utf8').trim();
  }

  file(name: string): string {
    return path.join(this.directory, name);
  }

  /** Runs shell commands. @param namespace the network namespace to run in; defaults to that of this process */
  type(commands: string, namespace?: string): Promise<string> {
    const env = { ...podmanEnvironment, HOME: this.directory, KUBECONFIG: this.file('kubeconfig'), checkout: root };
    const enter = namespace === undefined ? [] : ['nsenter', `--net=/run/netns/${namespace}`];
    const script = `quorate() { node "$checkout/dist/cli/main.js" "$@"; }\n${commands}`;
    return succeed([...enter, 'bash', '-ec', script], { cwd: this.directory, env });
  }

  /** Runs the documented build command with a base image that needs no registry. */
  async buildImage(): Promise<void> {
    for (const name of ['quorate.tar.gz', '.dockerignore']) cpSync(path.join(root, name), this.file(name));
    const [build = ''] = page.blocks('sh', 'Containers');
    await this.type(build.replace(' build ', ` build --build-arg BASE=${images.base} --network none `));
    await this.type('podman image prune --force');
  }

  remove(): void {
    rmSync(this.directory, { recursive: true });
  }
}
