/** Fuzzy watches, with which Java 3 follows the names of the documents or services that match a pattern. */
import * as z from 'zod';
import { QuorateError } from '../../../base/errors.js';
import type { Key, Revision } from '../../../base/ids.js';
import { prefixRange } from '../../../base/ranges.js';
import type { KeyChange } from '../../../core/machine/types.js';
import type { Watcher, WatchSink } from '../../../replica/watch/types.js';
import type { NacosConnection } from '../connection.js';
import type { Context } from '../context.js';
import { invalid } from '../errors.js';
import { flagField, textField } from '../fields.js';
import { type Rpc, type RpcCall, rpc } from '../rpc.js';
import type { FuzzyKind } from './kinds.js';
import { FuzzyWatch, type Pattern } from './watch.js';

const WatchRequest = z.object({
  groupKeyPattern: textField,
  watchType: z.enum(['WATCH', 'CANCEL_WATCH'], 'expected WATCH or CANCEL_WATCH'),
  receivedGroupKeys: z.array(textField).nullish(),
  initializing: flagField(false),
});

const maxPatternLength = 1_200;
/** Changes are gathered for this long, because most of them, such as a health change, create or remove no name. */
const gatherMs = 50;

/** All fuzzy watches of one kind. They share a watch on the hub, which exists only while they do. */
export class FuzzyWatches implements WatchSink {
  readonly isOwn = true;
  readonly rpc: Rpc<unknown>;
  private readonly byNamespace = new Map<string, Set<FuzzyWatch>>();
  private readonly byConnection = new WeakMap<NacosConnection, Map<string, FuzzyWatch>>();
  /** The stored names that may have appeared or vanished, by namespace. */
  private readonly touched = new Map<string, Set<string>>();
  private watcher: Watcher | undefined;
  private timer: NodeJS.Timeout | undefined;

  constructor(
    private readonly kind: FuzzyKind,
    private readonly context: Context,
  ) {
    const { type } = kind.words;
    const types = { request: `${type}FuzzyWatchRequest`, response: `${type}FuzzyWatchResponse` };
    this.rpc = rpc(types, WatchRequest, (request, call) => this.onRequest(request, call));
  }

  onChanges(_revision: Revision, changes: readonly KeyChange[]): boolean {
    for (const { current } of changes) {
      const [namespace = '', stored = ''] = this.kind.nameIn(current.key) ?? [];
      if (this.byNamespace.has(namespace))
        this.touched.set(namespace, (this.touched.get(namespace) ?? new Set<string>()).add(stored));
    }
    this.schedule();
    return true;
  }

  /** The clients reconnect, and then say which names they have. */
  onCompacted(): void {
    for (const { connection } of [...this.byNamespace.values()].flatMap((watches) => [...watches]))
      connection.close('dismissed');
  }

  private onRequest(request: z.output<typeof WatchRequest>, call: RpcCall): void {
    const { kind } = this;
    const pattern = this.patternOf(request.groupKeyPattern);
    const { namespace } = pattern;
    if (request.watchType === 'CANCEL_WATCH') {
      call.require();
      this.remove(call.connection, pattern.text);
      call.reply({});
      return;
    }
    call.require(kind.toList(namespace));
    kind.read(call, () => {
      const watch = this.add(call, pattern);
      const visit = (stored: string): void => watch.update(stored, kind.find(namespace, stored));
      kind.list(call, namespace, visit, () => {
        watch.start(request.receivedGroupKeys ?? [], request.initializing);
        call.reply({});
      });
    });
  }

  private patternOf(text: string): Pattern {
    const [namespaceId = '', group, name, ...rest] = text.length > maxPatternLength ? [] : text.split('>>');
    if (!group || !name || rest.length > 0)
      throw invalid(`groupKeyPattern must be NAMESPACE>>GROUP>>NAME, with at most ${maxPatternLength} characters`);
    return { text, namespaceId, namespace: this.context.namespaces.resolve(namespaceId), group, name };
  }

  /** Replaces the connection's earlier watch of the pattern: clients repeat their watches every few minutes. */
  private add({ connection, caller }: RpcCall, pattern: Pattern): FuzzyWatch {
    const { replica } = this.context.calls;
    this.remove(connection, pattern.text);
    const watch = new FuzzyWatch(this.kind, pattern, connection, caller);
    if (connection.isClosed) return watch;
    this.watchesOf(connection).set(pattern.text, watch);
    this.byNamespace.set(
      pattern.namespace,
      (this.byNamespace.get(pattern.namespace) ?? new Set<FuzzyWatch>()).add(watch),
    );
    this.watcher ??= replica.hub.watch([prefixRange(this.kind.root as Key)], replica.machine.revision, this);
    return watch;
  }

  private remove(connection: NacosConnection, text: string): void {
    const watch = this.byConnection.get(connection)?.get(text);
    if (!watch) return;
    watch.end();
    this.byConnection.get(connection)?.delete(text);
    const others = this.byNamespace.get(watch.pattern.namespace);
    if (others?.delete(watch) && others.size === 0) this.byNamespace.delete(watch.pattern.namespace);
    if (this.byNamespace.size > 0) return;
    this.watcher?.cancel();
    this.watcher = undefined;
    this.touched.clear();
  }

  private watchesOf(connection: NacosConnection): Map<string, FuzzyWatch> {
    const known = this.byConnection.get(connection);
    if (known) return known;
    const watches = new Map<string, FuzzyWatch>();
    this.byConnection.set(connection, watches);
    connection.attach({
      onClose: () => {
        for (const text of watches.keys()) this.remove(connection, text);
      },
      checkPermissions: () => {
        for (const watch of watches.values()) watch.checkPermissions();
      },
    });
    return watches;
  }

  private schedule(): void {
    if (this.touched.size === 0) return;
    this.timer ??= setTimeout(() => {
      this.timer = undefined;
      if (!this.context.calls.requests.attempt('Nacos fuzzy watches', () => this.flush())) this.onCompacted();
    }, gatherMs).unref();
  }

  private flush(): void {
    if (!this.kind.isCurrent()) {
      this.schedule();
      return;
    }
    for (const [namespace, names] of this.touched)
      for (const stored of names) {
        const found = this.kind.find(namespace, stored);
        for (const watch of this.byNamespace.get(namespace) ?? [])
          try {
            watch.update(stored, found);
          } catch (thrown) {
            if (!(thrown instanceof QuorateError)) throw thrown;
            watch.connection.close('dismissed');
          }
      }
    this.touched.clear();
  }
}
