/** Compares the resources other than documents with the cluster. */
import { stringify } from 'yaml';
import { memoized } from '../../base/async/concurrently.js';
import { permissionFor, type ResourceRef } from '../../core/model/ownership.js';
import { CommandError, CommandExit } from '../../terminal/exit-codes.js';
import { actionOf, type Change, fingerprintOf, hunksOf, idOf } from './change.js';
import type { Cluster } from './cluster.js';
import type { Directory } from './directory.js';
import { isEmpty } from './fields.js';
import { resourceKinds } from './kinds/all.js';
import { namespaceOf } from './kinds/names.js';
import type { Problems } from './problems.js';
import type { Outcome, ResourceChange, ResourceKind } from './resource-kind.js';
import { masked } from './secret-value.js';

/** Returns the resources that exist, by name. */
export async function readResources<Value extends object>(
  cluster: Cluster,
  kind: ResourceKind<unknown, Value>,
  names: readonly string[],
): Promise<Map<string, Value>> {
  const wanted = new Set(names);
  const found = new Map<string, Value>();
  for (const [name, value] of names.length > 0 ? await kind.read(cluster, names) : [])
    if (value && wanted.has(name) && !(kind.hasDefaults && isEmpty(value))) found.set(name, value);
  return found;
}

export class ResourceChanges implements Outcome {
  /** The resources among `undeclared` that still exist. */
  readonly leftovers: ResourceRef[] = [];
  /** The current values of the declared and the undeclared resources, by ID. */
  readonly existing = new Map<string, object>();
  private readonly byKind = new Map<ResourceKind, ResourceChange<object>[]>();

  private constructor(
    readonly cluster: Cluster,
    private readonly directory: Directory,
    private readonly problems: Problems,
  ) {}

  /** @param undeclared the resources that the directory owns but no longer declares */
  static async of(
    { cluster, directory, problems }: { cluster: Cluster; directory: Directory; problems: Problems },
    undeclared: readonly ResourceRef[],
    prunes: boolean,
  ): Promise<ResourceChanges> {
    const changes = new ResourceChanges(cluster, directory, problems);
    for (const kind of resourceKinds) {
      const others = undeclared.filter((each) => each.kind === kind.kind).map(({ name }) => name);
      await changes.compare(kind, others, prunes);
    }
    problems.throwIfAny();
    await changes.validate();
    return changes;
  }

  readonly declared = (kind: ResourceKind): string[] => [...this.directory.manifest.of(kind.kind).keys()];

  readonly changes = <Value extends object>(kind: ResourceKind<unknown, Value>) =>
    (this.byKind.get(kind) ?? []) as ResourceChange<Value>[];

  async before<Value extends object>(kind: ResourceKind<unknown, Value>, namespace = ''): Promise<Map<string, Value>> {
    return this.stored(kind)(namespace) as Promise<Map<string, Value>>;
  }

  async after<Value extends object>(kind: ResourceKind<unknown, Value>, namespace = ''): Promise<Map<string, Value>> {
    const all = new Map(await this.before(kind, namespace));
    for (const { name, desired } of this.changes(kind)) {
      if (kind.isNamespaced && namespaceOf(name) !== namespace) continue;
      if (desired) all.set(name, desired);
      else all.delete(name);
    }
    return all;
  }

  private readonly stored = memoized((kind: ResourceKind) =>
    memoized(async (namespace: string) =>
      readResources(this.cluster, kind, await kind.list(this.cluster, [namespace])),
    ),
  );

  private async compare(kind: ResourceKind, undeclared: readonly string[], prunes: boolean): Promise<void> {
    const { cluster, directory } = this;
    const existing = await readResources(cluster, kind, [...this.declared(kind), ...undeclared]);
    for (const [name, value] of existing) this.existing.set(idOf({ kind: kind.kind, name }), value);
    const changes: ResourceChange<object>[] = [];
    for (const [name, { spec, location }] of directory.manifest.of(kind.kind)) {
      const current = existing.get(name);
      try {
        const value = kind.desired(name, spec, {
          current,
          secret: (source) => directory.secret(source),
          file: (file) => directory.text(file),
        });
        const desired = kind.hasDefaults && isEmpty(value) ? undefined : value;
        if (masked(desired, current).isWithheld && !directory.skipsSecrets) {
          cluster.require(permissionFor('write', { kind: kind.kind, name }));
          throw new CommandError('the cluster withholds its secrets, so they cannot be compared', CommandExit.DENIED);
        }
        if (textOf(current) !== textOf(desired, current)) changes.push({ name, current, desired });
      } catch (error) {
        this.problems.addError(location(), error, `${kind.kind} ${name}`);
      }
    }
    for (const name of undeclared.filter((each) => existing.has(each))) {
      this.leftovers.push({ kind: kind.kind, name });
      if (prunes) changes.push({ name, current: existing.get(name), desired: undefined });
    }
    this.byKind.set(kind, changes);
  }

  private async validate(): Promise<void> {
    if ([...this.byKind.values()].every(({ length }) => length === 0)) return;
    for (const kind of resourceKinds)
      for await (const { name = '', message } of kind.validate?.(this) ?? [])
        this.problems.add(this.directory.locationOf({ kind: kind.kind, name }), message);
  }
}

export function describeChange(
  { kind, hasDefaults }: ResourceKind,
  { name, current, desired }: ResourceChange<object>,
): Change {
  const [before, after] = [textOf(current), textOf(desired, current)];
  return {
    kind,
    name,
    action: actionOf(current !== undefined, desired !== undefined),
    notes: hasDefaults && !desired ? ['restores the defaults'] : [],
    diff: hunksOf(Buffer.from(before), Buffer.from(after)),
    fingerprint: fingerprintOf(idOf({ kind, name }), before, after),
  };
}

function textOf(value: object | undefined, before?: object): string {
  return value ? stringify(masked(value, before).plain, { lineWidth: 0, blockQuote: 'literal' }) : '';
}
