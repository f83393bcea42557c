/**
 * Validates etcd's published watch guarantees (etcd.io/docs, API guarantees): ordered, unique, reliable, atomic,
 * resumable and bookmarkable. Raw keys have no history to read at the end, so the watches are compared with each other,
 * with the responses, and with each key's version counter.
 */
import type { RawCall, RawEvent, RawFinal, RawWatched } from '../etcd-history.js';
import type { History } from '../history.js';
import { RawRevisionLog, told } from './etcd-revision-log.js';
import type { Finding } from './finding.js';

export function validateEtcd({ etcdCalls, etcdWatched, etcdFinals }: History): Finding {
  const revisionLog = new RawRevisionLog(etcdCalls, etcdWatched);
  const violations = [...revisionLog.conflicts];
  const watches = new Map<string, RawWatch>();
  const acknowledged = etcdCalls.filter(({ outcome }) => outcome === 'ok').length;
  const checked = {
    calls: etcdCalls.length,
    acknowledged,
    watches: 0,
    events: 0,
    resumed: 0,
    progress: 0,
    compacted: 0,
  };
  for (const line of etcdWatched) {
    const watch = watches.get(line.watcher) ?? new RawWatch(line.watcher, violations);
    watches.set(line.watcher, watch);
    if (line.kind === 'begin' && watch.began) checked.resumed++;
    if (line.kind === 'progress') checked.progress++;
    if (line.kind === 'compacted') checked.compacted++;
    checked.events += line.events?.length ?? 0;
    watch.onLine(line);
  }
  checked.watches = watches.size;
  for (const watch of watches.values()) {
    watch.mustHaveAll(revisionLog);
    watch.mustEndAs(etcdFinals);
  }
  checkOrigins(etcdCalls, revisionLog, violations);
  return { violations, checked };
}

/** One logical watch, across all the streams that carried it. */
class RawWatch {
  began = false;
  private prefix = '';
  private first = 0;
  /** The revision up to which the watch claims to have delivered everything. */
  private upTo = 0;
  private claim = 'the beginning';
  /** The start revision of the current stream. */
  private asked = 0;
  private readonly seen = new Map<number, Set<string>>();
  /** The revision ranges lost to compaction. */
  private readonly gaps: (readonly [from: number, to: number])[] = [];
  /** The last event of each key. After a compaction, only keys seen since then. */
  private readonly last = new Map<string, RawEvent>();
  private knowsAll = true;

  constructor(
    private readonly name: string,
    private readonly violations: string[],
  ) {}

  onLine({ kind, revision, prefix = '', events = [] }: RawWatched): void {
    if (kind === 'begin') this.onBegin(revision, prefix);
    else if (kind === 'events') this.onEvents(revision, events);
    else if (kind === 'progress') this.advance(revision, `progress at revision ${revision}`);
    else if (kind === 'compacted') this.onCompacted(revision);
  }

  private onBegin(revision: number, prefix: string): void {
    if (this.began && revision !== this.upTo + 1)
      this.report(`resumed at revision ${revision}, though it had everything up to ${this.upTo}`);
    if (!this.began) {
      this.first = revision;
      this.upTo = revision - 1;
      this.knowsAll = revision <= 1;
    }
    this.began = true;
    this.prefix = prefix;
    this.asked = revision;
  }

  private onEvents(header: number, events: readonly RawEvent[]): void {
    let before = 0;
    for (const event of events) {
      const { key, revision } = event;
      if (revision <= this.upTo) this.report(`${nameOf(event)} was delivered after ${this.claim}`);
      if (revision < before) this.report(`${nameOf(event)} came after revision ${before} in one message`);
      before = Math.max(before, revision);
      const keys = this.seen.get(revision) ?? new Set<string>();
      this.seen.set(revision, keys);
      if (keys.has(key)) this.report(`${nameOf(event)} was delivered twice`);
      keys.add(key);
      if (!key.startsWith(this.prefix)) this.report(`${nameOf(event)} is not in its range`);
      this.checkVersion(event);
      this.last.set(key, event);
    }
    if (header < before)
      this.report(`a message with events of revision ${before} has revision ${header} in its header`);
    // The npm etcd3 client resumes after the header's revision, so the header must not be ahead of the events either.
    this.advance(Math.max(header, before), `a message of revision ${header}`);
  }

  /** Checks that a key's version counts up from 1, and restarts after a deletion. */
  private checkVersion(event: RawEvent): void {
    const last = this.last.get(event.key);
    if (!last && !this.knowsAll) return;
    const alive = last?.value !== undefined ? last : undefined;
    if (event.previous !== undefined && event.previous !== alive?.revision)
      this.report(
        `${nameOf(event)} came after revision ${event.previous}, but ${alive?.revision} was delivered before`,
      );
    if (event.value === undefined) {
      if (!alive) this.report(`${nameOf(event)} deletes a key that did not exist`);
      return;
    }
    const version = (alive?.version ?? 0) + 1;
    const created = alive?.created ?? event.revision;
    if (event.version !== version || event.created !== created)
      this.report(
        `${nameOf(event)} is version ${event.version} created at ${event.created}, expected version ${version} created at ${created}`,
      );
  }

  private onCompacted(revision: number): void {
    if (revision <= this.asked)
      this.report(`was ended by a compaction at ${revision}, though it began at ${this.asked}`);
    if (revision - 1 > this.upTo) this.gaps.push([this.upTo + 1, revision - 1]);
    this.knowsAll = false;
    this.last.clear();
    this.advance(revision - 1, `a compaction at revision ${revision}`);
  }

  private advance(revision: number, claim: string): void {
    if (revision <= this.upTo) return;
    this.upTo = revision;
    this.claim = claim;
  }

  /** Reliable, resumable and atomic: the watch must have delivered every known change up to its claimed revision. */
  mustHaveAll(revisionLog: RawRevisionLog): void {
    const { revisions } = revisionLog;
    for (const revision of revisions) {
      if (revision < this.first) continue;
      if (this.gaps.some(([from, to]) => from <= revision && revision <= to)) continue;
      for (const change of revisionLog.of(revision, this.prefix)) {
        if (this.seen.get(revision)?.has(change.key)) continue;
        const missed = `${change.key} (${told(change)}, revision ${revision})`;
        if (revision <= this.upTo) this.report(`missed ${missed}`);
        else this.report(`ended at revision ${this.upTo}, before ${missed}`);
      }
    }
  }

  /** Checks that the events add up to the final state. */
  mustEndAs(finals: readonly RawFinal[]): void {
    const there = new Map(finals.filter(({ key }) => key.startsWith(this.prefix)).map((final) => [final.key, final]));
    for (const [key, event] of this.last) {
      const final = there.get(key);
      if (event.value !== final?.value || (final && event.version !== final.version))
        this.report(`leaves ${nameOf(event)} but the final read returned ${final ? told(final) : 'nothing'}`);
    }
    for (const { key, value } of there.values())
      if (this.knowsAll && !this.last.has(key)) this.report(`never delivered ${key}, whose final value is ${value}`);
  }

  private report(message: string): void {
    this.violations.push(`watch ${this.name}: ${message}`);
  }
}

/** Checks that every change comes from a call that could have made it, and that a call's changes share one revision. */
function checkOrigins(calls: readonly RawCall[], revisionLog: RawRevisionLog, violations: string[]): void {
  const makers = new Map<string, RawCall>();
  const deletes = { keys: new Set<string>(), prefixes: new Set<string>() };
  for (const call of calls) {
    if (call.deletedPrefix !== undefined && call.outcome !== 'refused') deletes.prefixes.add(call.deletedPrefix);
    for (const { key, value } of call.changes)
      if (value !== undefined) makers.set(value, call);
      else if (call.outcome !== 'refused') deletes.keys.add(key);
  }
  const revisionOf = new Map<RawCall, number>();
  const prefixes = [...deletes.prefixes];
  for (const revision of revisionLog.revisions)
    for (const { key, value } of revisionLog.of(revision)) {
      if (value === undefined) {
        if (!deletes.keys.has(key) && !prefixes.some((prefix) => key.startsWith(prefix)))
          violations.push(`${key} was deleted in revision ${revision} without a request`);
        continue;
      }
      const maker = makers.get(value);
      const is = maker?.changes.some((change) => change.key === key && change.value === value);
      if (!maker || !is) {
        violations.push(`${value} in ${key}, revision ${revision}, was never written by any call`);
        continue;
      }
      if (maker.outcome === 'refused')
        violations.push(`${value} in ${key}, revision ${revision}, exists although ${maker.caller} was rejected`);
      const known = revisionOf.get(maker) ?? maker.revision ?? revision;
      revisionOf.set(maker, known);
      if (known !== revision)
        violations.push(`a call of ${maker.caller} changed ${key} in revision ${revision}, and others in ${known}`);
    }
  for (const [maker, revision] of revisionOf) {
    const made = new Map(revisionLog.of(revision).map((change) => [change.key, change.value]));
    for (const { key, value } of maker.changes)
      if (value !== undefined && made.get(key) !== value)
        violations.push(
          `revision ${revision} is missing ${value} in ${key}, which ${maker.caller} wrote in the same txn`,
        );
  }
}

function nameOf({ key, revision, ...change }: RawEvent): string {
  return `${key} (${told({ key, ...change })}, revision ${revision})`;
}
