import type { Boundary } from '../../base/faults.js';
import type { MemberId } from '../../base/ids.js';
import type { Replica } from '../../replica/types.js';
import { Inquirer } from './inquirer.js';

const refreshMs = 5_000;

/** Which members run Consul's health checks. A member that has Consul disabled must not be given a share of them, or nobody would run those. */
export class ConsulCheckers {
  private readonly inquirer: Inquirer<'status'>;
  private readonly disabledOn = new Set<string>();
  private readonly boundary: Boundary;
  private askedAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly replica: Pick<Replica, 'members' | 'inquiries' | 'faults'>) {
    this.inquirer = new Inquirer(replica, 'status');
    this.boundary = replica.faults.boundary('consul-checks');
  }

  /** Answers from what the members last reported, and asks them again if that is old. */
  readonly includes = (member: MemberId): boolean => {
    const now = performance.now();
    if (now - this.askedAt > refreshMs) {
      this.askedAt = now;
      void this.boundary.round('members', () => this.refresh());
    }
    return !this.replica.members.some(({ id, name }) => id === member && this.disabledOn.has(name));
  };

  private async refresh(): Promise<void> {
    const { answers } = await this.inquirer.askAll(null);
    for (const [name, { consulDisabled }] of answers) {
      if (consulDisabled) this.disabledOn.add(name);
      else this.disabledOn.delete(name);
    }
  }
}
