/** A real control plane with RBAC and one ProcessNode, and a workstation that runs the commands of the docs. */
import { afterAll, afterEach, beforeAll } from 'vitest';
import { Hosts } from '../../support/hosts.js';
import { until } from '../../support/until.js';
import { ControlPlane } from '../control-plane.js';
import { Desk } from '../desk.js';
import { kubernetesPage, programs } from '../site.js';
import { ProcessNode } from './process-node.js';
import type { RunningPod } from './running-pod.js';

export class ProcessCluster {
  readonly desk = new Desk();
  private readonly machines = Hosts.make([]);
  readonly node = new ProcessNode(this.machines, this.desk.file('node'));
  /** The commands that point the CLI at the members, and log in. */
  private connection = '';

  /** Registers the hooks that run the cluster for the tests of a file. */
  constructor() {
    const controlPlane = new ControlPlane();
    beforeAll(async () => {
      this.machines.enter(programs);
      await controlPlane.start(
        this.desk,
        ['--authorization-mode=RBAC'],
        ['--controllers=job,garbagecollector,namespace'],
      );
      await this.node.start();
    });
    afterEach(({ task }) => {
      if (task.result?.state === 'fail') console.error(this.node.logs);
    });
    afterAll(async () => {
      await this.node.stop();
      await controlPlane.stop();
      await this.machines.remove();
      this.desk.remove();
    });
  }

  /** Follows "Connect from your workstation". Unlike a real port-forward, this one outlasts its pod. */
  connect(): void {
    const [forward = '', variables = ''] = kubernetesPage.blocks('sh', 'Connect from your workstation');
    const [, namespace = '', pod = '', port] = /-n (\S+) port-forward (\S+) (\d+)/.exec(forward) ?? [];
    this.node.forward('127.0.0.1', Number(port), () => this.node.pods(namespace, pod)[0]?.address);
    this.connection = variables;
  }

  /** Runs commands, after `connect()` as Quorate's user root. The workstation resolves none of the cluster's names. */
  type(commands: string): Promise<string> {
    return this.desk.type(`export PATH="${import.meta.dirname}:$PATH" PODS=node\n${this.connection}\n${commands}`);
  }

  /** Runs commands without a Quorate login. */
  anonymously(commands: string): Promise<string> {
    return this.type(`unset QUORATE_USER QUORATE_PASSWORD_FILE\n${commands}`);
  }

  /** Runs the commands that Helm printed for the authorization of the sync and the agent. */
  async followNotes(output: string): Promise<void> {
    const blocks = commandsIn(output.slice(output.indexOf('If authentication is enabled, run')));
    if (blocks.length === 0) throw new Error(`Helm printed no commands:\n${output}`);
    for (const block of blocks) await this.type(block);
  }

  ready(namespace: string, prefix: string, count: number): Promise<RunningPod[]> {
    const probe = () => {
      const pods = this.node.pods(namespace, prefix);
      return pods.length === count && pods.every(({ isReady }) => isReady) && pods;
    };
    return until(`${count} pods ${prefix}* are ready`, probe, 90_000);
  }
}

/** Returns the blocks of commands in Helm's notes. */
export function commandsIn(notes: string): string[] {
  return notes.match(/(?:^ {2}\S.*\n)+/gm) ?? [];
}
