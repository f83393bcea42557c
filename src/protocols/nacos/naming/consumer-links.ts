/**
 * Links configuration consumers to the instances that the same program registered, so that canary analysis sees their
 * health. A program's two connections may go to different members, so the link is stored in the instance.
 */
import type { Key } from '../../../base/ids.js';
import { limits } from '../../../base/limits.js';
import { wellFormed } from '../../../base/well-formed.js';
import type { ConsumerInstance } from '../../../core/model/consumer.js';
import { REGISTRY_ROOT, serviceOf } from '../../../core/model/registry-keys.js';
import type { Replica } from '../../../replica/types.js';

/** Identifies a program, as far as Nacos' protocol allows. */
export interface Program {
  readonly ip: string;
  readonly app: string;
}

/** The names are truncated, because each instance stores them. */
export function programOf({ clientIp, appName }: { readonly clientIp: string; readonly appName: string }): Program {
  const cut = (text: string) => wellFormed(text.slice(0, limits.labelLength));
  return { ip: cut(clientIp), app: cut(appName) };
}

export class ConsumerLinks {
  private readonly byProgram = new Map<string, Set<Key>>();
  private readonly programs = new Map<Key, string>();
  /** The instances that were removed during a release, oldest first. How they ended tells a crash from an exit. */
  private readonly endedAtMs = new Map<Key, number>();

  constructor(private readonly replica: Pick<Replica, 'machine'>) {}

  /** Returns the program's instances, the listed ones first. */
  instancesOf(program: Program): ConsumerInstance[] {
    const keys = [...(this.byProgram.get(idOf(program)) ?? [])];
    return keys
      .sort((a, b) => Number(this.endedAtMs.has(a)) - Number(this.endedAtMs.has(b)))
      .slice(0, limits.consumerInstances)
      .map((key) => ({ service: serviceOf(key, REGISTRY_ROOT.length), instance: key.slice(key.lastIndexOf('/') + 1) }));
  }

  set(key: Key, program: Program | undefined): void {
    this.forget(key);
    if (!program) return;
    const id = idOf(program);
    this.programs.set(key, id);
    this.byProgram.set(id, (this.byProgram.get(id) ?? new Set<Key>()).add(key));
  }

  end(key: Key): void {
    if (this.replica.machine.releases.openCount === 0) this.forget(key);
    else if (this.programs.has(key)) this.endedAtMs.set(key, performance.now());
  }

  forgetOld(): void {
    const oldestMs = performance.now() - limits.endedWatchMs;
    for (const [key, atMs] of this.endedAtMs) {
      if (atMs > oldestMs && this.endedAtMs.size <= limits.consumersPerRelease) return;
      this.forget(key);
    }
  }

  private forget(key: Key): void {
    const id = this.programs.get(key);
    if (id === undefined) return;
    this.programs.delete(key);
    this.endedAtMs.delete(key);
    const keys = this.byProgram.get(id);
    keys?.delete(key);
    if (keys?.size === 0) this.byProgram.delete(id);
  }
}

function idOf({ ip, app }: Program): string {
  return JSON.stringify([ip, app]);
}
