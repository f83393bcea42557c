/** Somebody with a credential at a port: makes calls, and tells the checkers what they take and what came of them. */
import { isDenial, type Reason } from '../../../src/base/errors.js';
import type { Method } from '../../../src/wire/proto/schema.js';
import type { Disclosures } from '../checkers/disclosures.js';
import type { Permissions } from '../checkers/permissions.js';
import type { World } from '../world.js';
import type { Credential } from './policy.js';
import type { Port } from './port.js';
import { type Demand, type Policies, Visit } from './visit.js';

export interface Judges {
  readonly world: World;
  readonly policies: Policies;
  readonly permissions: Permissions;
  readonly disclosures: Disclosures;
}

export interface Stream<Req> {
  /** @param writes what each write in the request takes, by its label (checkers/permissions.ts) */
  send(request: Req, writes?: Readonly<Record<string, Demand>>): void;
  /** Does something later, unless the call is over by then. */
  after(ms: number, step: () => void): void;
  hangUp(): void;
}

/** What it takes to read all that a message holds; or the message ends a watch, for want of rights or otherwise. */
type Contents<Res> = (message: Res) => readonly string[] | 'refusal' | 'end';
type Rpc<Req extends object, Res extends object> = Method<Req, object, object, Res>;

export class Caller {
  /** @param tag no other caller has it */
  constructor(
    private readonly judges: Judges,
    readonly port: Port,
    private readonly credential: Credential,
    readonly tag: string,
  ) {}

  write<Req extends object, Res extends object>(
    method: Rpc<Req, Res>,
    request: NoInfer<Req>,
    demand: Demand & { readonly label?: string },
    done: (answer: Res) => void = () => {},
  ): void {
    this.open(method, demand, done).send(request, { [demand.label ?? this.tag]: demand });
  }

  read<Req extends object, Res extends object>(
    method: Rpc<Req, Res>,
    request: NoInfer<Req>,
    need: string,
    contents: (answer: Res) => readonly string[] = () => [],
  ): void {
    const { disclosures } = this.judges;
    this.open(method, { needs: [need] }, (answer, visit) => disclosures.onRead(visit, contents(answer))).send(request);
  }

  /** The caller hangs up after `forMs`. */
  stream<Req extends object, Res extends object>(
    method: Rpc<Req, Res>,
    need: string,
    forMs: number,
    contents: Contents<Res> = () => [],
  ): Stream<Req> {
    const { disclosures } = this.judges;
    const stream = this.open(method, { needs: [need] }, (message, visit) => {
      const found = contents(message);
      if (found === 'refusal') disclosures.onRefused(visit, true);
      // The stream stays, so that it shows if its watch goes on all the same.
      if (typeof found === 'string') disclosures.onOver(visit);
      else disclosures.onMessage(visit, found);
    });
    stream.after(forMs, stream.hangUp);
    return stream;
  }

  private open<Req extends object, Res extends object>(
    method: Rpc<Req, Res>,
    demand: Demand,
    onMessage: (message: Res, visit: Visit) => void,
  ): Stream<Req> {
    const { port, credential, tag } = this;
    const { world, policies, permissions, disclosures } = this.judges;
    const visit = new Visit(policies, port, `${method.path.split('.').at(-1)} ${tag}`, credential, demand);
    let over = false;
    world.trace.note('is called', port.member.id, `${visit.words}, entry ${visit.index}: ${demand.needs.join(', ')}`);
    const wire = port.open(method.path, credential, {
      onMessage: (message) => {
        visit.onAnswered();
        if (port.isOpen) onMessage(method.response.decode(message), visit);
      },
      onEnd: (reason) => {
        over = true;
        if (!port.isOpen) return;
        world.trace.note('ends', port.member.id, `${visit.name} ${reason ?? 'OK'}`);
        if (reason && isMistake(reason)) world.violated('answers', `${visit.words} fails with ${reason}`);
        // Logins need nothing, and who has to wait for others' wrong passwords may have the right one.
        if (reason && isDenial(reason) && reason !== 'LOGIN_DELAYED' && demand.needs.length > 0)
          disclosures.onRefused(visit, method.responseStream);
        disclosures.onOver(visit);
      },
    });
    return {
      send(request, writes = {}) {
        for (const [label, each] of Object.entries(writes)) permissions.onSent(label, visit, each);
        wire.request(method.request.encode(request));
      },
      after: (ms, step) => world.after(ms, port.scope, () => over || !port.isOpen || step()),
      hangUp: () => wire.hangUp(),
    };
  }
}

/** A request that is not understood would test nothing. */
function isMistake(reason: Reason): boolean {
  return reason.startsWith('INVALID_') && reason !== 'INVALID_TOKEN';
}
