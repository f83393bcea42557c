/** The links between members: one per ordered pair, so that a fault can affect a single direction. */
import { rename, writeFile } from 'node:fs/promises';
import path from 'node:path';
import type { Random } from '../../src/base/random.js';
import type { TestMember } from '../support/cluster.js';
import { freePorts } from '../support/ports.js';
import { Link } from './link.js';

export class Network {
  /** Keyed by the connecting member, then by the listening member. */
  private readonly links = new Map<string, Map<string, Link>>();
  private readonly members: TestMember[] = [];

  /** The value for the test cluster's `detours` option. */
  readonly detours = (directory: string, name: string): string => path.join(directory, `${name}.detours.json`);

  /** Creates the links to and from a new member. */
  async add(member: TestMember, directory: string): Promise<void> {
    const outgoing = new Map<string, Link>();
    for (const other of this.members) {
      outgoing.set(other.name, await linkTo(other));
      this.links.get(other.name)?.set(member.name, await linkTo(member));
    }
    this.links.set(member.name, outgoing);
    this.members.push(member);
    for (const { name } of this.members) await this.writeDetours(name, directory);
  }

  /** Closes the links of a member that was removed. */
  remove(name: string): void {
    for (const link of this.linksOf(name)) link.close();
    this.links.delete(name);
    for (const outgoing of this.links.values()) outgoing.delete(name);
    this.members.splice(
      this.members.findIndex((member) => member.name === name),
      1,
    );
  }

  private async writeDetours(name: string, directory: string): Promise<void> {
    const detours: Record<string, number> = {};
    for (const { name: other, peer } of this.members) {
      const link = this.links.get(name)?.get(other);
      if (link) detours[peer] = await link.open();
    }
    // Members read it at any time, so it must never be seen half written.
    const file = this.detours(directory, name);
    await writeFile(`${file}.new`, JSON.stringify(detours));
    await rename(`${file}.new`, file);
  }

  /** Called when a member's process has exited. Refuses connections to it and closes those from it. */
  memberGone(name: string): void {
    for (const link of this.linksTo(name)) link.close();
    for (const link of this.links.get(name)?.values() ?? []) link.cut();
  }

  /** Called before a member's process starts. */
  async memberStarts(name: string): Promise<void> {
    await Promise.all(this.linksTo(name).map((link) => link.open()));
  }

  /** Blocks all traffic from `from` to `to`, on both connections. */
  block(from: string, to: string): void {
    this.links.get(from)?.get(to)?.block('caller');
    this.links.get(to)?.get(from)?.block('listener');
  }

  /** Delays all traffic to and from this member. */
  slow(name: string, delayMs: number, jitterMs: number): void {
    for (const link of this.linksOf(name)) link.slow(delayMs, jitterMs);
  }

  cut(name: string): void {
    for (const link of this.linksOf(name)) link.cut();
  }

  /** Removes all blocks and delays. Each blocked link either delivers its buffered bytes or is reset. */
  heal(random: Random): void {
    for (const link of this.all()) {
      link.slow(0, 0);
      if (link.isBlocked && random() < 0.5) link.cut();
      link.unblock();
    }
  }

  close(): void {
    for (const link of this.all()) link.close();
  }

  private all(): Link[] {
    return [...this.links.values()].flatMap((outgoing) => [...outgoing.values()]);
  }

  private linksTo(name: string): Link[] {
    return [...this.links.values()].flatMap((outgoing) => outgoing.get(name) ?? []);
  }

  private linksOf(name: string): Link[] {
    return [...(this.links.get(name)?.values() ?? []), ...this.linksTo(name)];
  }
}

async function linkTo({ peer }: TestMember): Promise<Link> {
  // Use a reserved port, so that no other process takes it while the member is down.
  const [port] = await freePorts(1);
  const link = new Link(Number(peer.split(':')[1]), port);
  await link.open();
  return link;
}
