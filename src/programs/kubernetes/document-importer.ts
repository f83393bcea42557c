/**
 * Fills one namespace's labeled ConfigMaps or Secrets with documents. All pods share such an object, so it gets a release
 * only in the bake step. It runs only on the active replica.
 */
import { Serial } from '../../base/async/serial.js';
import { pause } from '../../base/async/timers.js';
import { limits } from '../../base/limits.js';
import { errorMessage } from '../../base/thrown.js';
import type { Documents } from '../../client/binding/document-tree.js';
import { ConsumerIdentity } from '../../client/config/consumer.js';
import { bakeOnlyLabel } from '../../core/model/consumer.js';
import { checkConfigPrefix } from '../../core/model/validate.js';
import { WorkQueue } from '../reconcile/work-queue.js';
import { Sync } from '../sync/sync.js';
import { parse } from './api.js';
import { beforeWrite, type NamespaceContext } from './context.js';
import { wereDeleted } from './deleted-documents.js';
import { appliedKeysOf, contains, type Data, dataOf, keysOf } from './document-data.js';
import { Informer } from './informer.js';
import { type DataObject, importLabel, type Resource, secrets } from './objects.js';
import { Problems } from './problems.js';

/** Also limits the rate of repairs, in case another controller keeps undoing them. */
const checkMs = 1_000;
const restartMs = 5_000;

export class DocumentImporter {
  private readonly objects: Informer<DataObject>;
  /** By the name of the object. */
  private readonly imports = new Map<string, DocumentImport>();
  private readonly problems: Problems;
  private readonly queue: WorkQueue;

  constructor(
    private readonly context: NamespaceContext,
    private readonly resource: Resource<DataObject>,
  ) {
    const onError = (name: string, error: unknown) => {
      const object = this.objects.get(name);
      if (object) this.problems.set(object, [errorMessage(error)]);
    };
    this.queue = new WorkQueue((name) => this.reconcile(name), onError, context.signal);
    this.objects = new Informer(context, resource, {
      selector: `${importLabel}=true`,
      onChange: (object) => this.onChange(object),
      onReset: () =>
        this.queue.addAll([...this.objects.all.map(({ metadata }) => metadata.name), ...this.imports.keys()]),
    });
    this.problems = new Problems(context, this.objects, 'Import');
    void this.run();
  }

  private onChange({ metadata: { name } }: DataObject): void {
    if (!this.imports.get(name)?.isFor(this.objects.get(name))) this.queue.add(name);
  }

  private async run(): Promise<void> {
    const { signal } = this.context;
    while (!signal.aborted) {
      this.queue.addAll(this.imports.keys());
      await pause(checkMs, signal);
    }
    for (const each of this.imports.values()) each.close();
  }

  private async reconcile(name: string): Promise<void> {
    if (!this.objects.isCurrent) return;
    const object = this.objects.get(name);
    let current = this.imports.get(name);
    if (current && (!current.isFor(object) || current.hasEnded)) {
      current.close();
      this.imports.delete(name);
      current = undefined;
    }
    if (!object) return;
    if (!current) {
      this.imports.set(name, new DocumentImport(this.context, this.resource, object));
      return;
    }
    await current.removeDeleted();
    await current.repair(object);
    if (current.problems) this.problems.set(object, current.problems);
  }
}

/** Follows the documents of one object. The object keeps its data when this ends. */
class DocumentImport {
  /** True if the import is due to be started again. */
  hasEnded = false;
  private readonly sync: Sync;
  private readonly writes = new Serial();
  private written: Data | undefined;
  private importedKeys: ReadonlySet<string>;
  private readonly scope: { readonly namespace: string; readonly prefix: string };
  /** The last revision at which the prefix was empty without evidence of a deletion. */
  private unexplainedAt: number | undefined;
  private hasResult = false;
  private failure: string | undefined;
  private skipped: readonly string[] = [];
  private isClosed = false;

  /** @throws Error if the object has no valid prefix */
  constructor(
    private readonly context: NamespaceContext,
    private readonly resource: Resource<DataObject>,
    private readonly object: DataObject,
  ) {
    const { connection, namespace, log, signal } = context;
    const prefix = prefixOf(object, namespace);
    this.scope = { namespace, prefix };
    this.importedKeys = new Set(appliedKeysOf(object));
    const fields = { namespace: context.kubernetesNamespace, kind: resource.kind, name: object.metadata.name };
    const name = `${resource.kind}:${context.origin.name}/${fields.namespace}/${fields.name}`.slice(
      0,
      limits.labelLength,
    );
    this.sync = new Sync(connection, {
      scope: this.scope,
      consumer: new ConsumerIdentity({ name, labels: { [bakeOnlyLabel]: namespace } }, {}),
      select: (documents) => this.select(documents),
      validate: (documents) => dataOf(documents, prefix, resource.kind),
      reload: (documents) => this.writes.run(() => this.write(dataOf(documents, prefix, resource.kind))),
      // A ConfigMap must not hold secrets, so only the pod can resolve a reference.
      keepReferences: true,
      connectMs: connection.timeoutMs,
      report: (event, message) => log[event === 'synced' ? 'info' : 'debug'](fields, message),
    });
    void this.sync.firstResult.then(() => {
      this.hasResult = true;
    });
    void this.sync.failed.then(async (error) => {
      this.failure = error.message;
      await pause(restartMs, signal);
      this.hasEnded = true;
    });
    void this.sync.start();
  }

  /** Undefined until the first attempt has ended. */
  get problems(): string[] | undefined {
    if (!this.hasResult) return undefined;
    const problem = this.failure ?? this.sync.problem;
    const keepsKeys = this.sync.emptyAt !== undefined && this.importedKeys.size > 0;
    return [
      ...(problem ? [problem] : []),
      ...(keepsKeys ? ['keeping the imported keys, because the cluster has no record of their deletion'] : []),
      ...this.skipped.map((name) => `skipped ${name}: secrets go only into Secrets`),
    ];
  }

  isFor(object: DataObject | undefined): boolean {
    const { uid, annotations } = this.object.metadata;
    return (
      object?.metadata.uid === uid && object.metadata.annotations['quorate/prefix'] === annotations['quorate/prefix']
    );
  }

  /** A new watch that finds no documents changes nothing, so it misses a deletion of the last ones. */
  async removeDeleted(): Promise<void> {
    const { config, signal } = this.context;
    const { emptyAt } = this.sync;
    if (emptyAt === undefined || emptyAt === this.unexplainedAt || this.importedKeys.size === 0) return;
    if (!(await wereDeleted(config, this.scope, [...this.importedKeys], emptyAt, signal))) {
      this.unexplainedAt = emptyAt;
      return;
    }
    await this.writes.run(async () => {
      if (this.sync.emptyAt !== emptyAt) return;
      await this.write({ data: {}, binaryData: {} });
      // This sync may remember the documents, and would not write them again if they came back unchanged.
      this.hasEnded = true;
    });
  }

  /** Undoes changes that someone else has made to the imported keys. */
  repair(object: DataObject): Promise<void> {
    return this.writes.run(async () => {
      if (this.written && !contains(object, this.written)) await this.write(this.written);
    });
  }

  close(): void {
    this.isClosed = true;
    void this.sync.close();
  }

  private select(documents: Documents): Documents {
    if (this.resource === secrets) return documents;
    this.skipped = [...documents.values()].filter(({ secret }) => secret).map(({ name }) => name);
    return new Map([...documents].filter(([, { secret }]) => !secret));
  }

  private async write(wanted: Data): Promise<void> {
    if (this.isClosed) return;
    const { api, kubernetesNamespace, signal } = this.context;
    // With the UID, the request fails instead of creating an object that has been deleted.
    const { name, uid } = this.object.metadata;
    const fields = Object.fromEntries(Object.entries(wanted).filter(([, entries]) => Object.keys(entries).length > 0));
    beforeWrite(this.context, 'kubernetes');
    const applied = await api.apply(this.resource, kubernetesNamespace, { metadata: { name, uid }, ...fields }, signal);
    // A key that the object had before it was labeled also belongs to its creator, so apply does not remove it.
    const keys = new Set(keysOf(wanted));
    const stale = keysOf(parse(this.resource.schema, applied)).filter(
      (key) => this.importedKeys.has(key) && !keys.has(key),
    );
    if (stale.length > 0) await this.remove(stale);
    this.importedKeys = keys;
    this.written = wanted;
  }

  private async remove(keys: readonly string[]): Promise<void> {
    const { api, kubernetesNamespace, signal } = this.context;
    const { name, uid } = this.object.metadata;
    const data = Object.fromEntries(keys.map((key) => [key, null]));
    const fields = this.resource === secrets ? { data } : { data, binaryData: data };
    beforeWrite(this.context, 'kubernetes');
    await api.patch(this.resource, kubernetesNamespace, { metadata: { name, uid }, ...fields }, signal);
  }
}

function prefixOf({ metadata }: DataObject, namespace: string): string {
  const given = metadata.annotations['quorate/prefix']?.trim();
  if (!given)
    throw new Error(
      `the annotation quorate/prefix is missing: specify a prefix in ${namespace}, such as web/, or / for all`,
    );
  const folder = given.replace(/^\/|\/$/g, '');
  const prefix = folder && `${folder}/`;
  checkConfigPrefix(prefix, 'the annotation quorate/prefix');
  return prefix;
}
