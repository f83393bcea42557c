/** Watches a service or a document, and resumes after a failover. Both kinds of watch follow the same protocol. */
import { status } from '@grpc/grpc-js';
import { messagesOf, unavailable } from './cluster.mjs';

const progressMs = 2_000;
const maxSilenceMs = 3 * progressMs;
const maxContactAgeMs = 5_000;

/** Calls `onChange` with the service's usable instances, at the start and after each change. */
export function watchService(cluster, { namespace, service }, onChange) {
  const selector = { statuses: ['UP'], healths: ['PASSING', 'SUSPECT'] };
  const request = { namespace, services: [service], selector };
  let instances;
  return watch(cluster, 'registry', request, {
    onSnapshot(chunks) {
      instances = new Map(chunks.flatMap((chunk) => chunk.instances).map((instance) => [instance.id, instance]));
      onChange([...instances.values()]);
    },
    onChanges({ updated, removed }) {
      for (const { id } of removed) instances.delete(id);
      for (const instance of updated) instances.set(instance.id, instance);
      onChange([...instances.values()]);
    },
  });
}

/** Calls `onChange` with the document, or with undefined if it does not exist, at the start and after each change. */
export function watchDocument(cluster, name, onChange) {
  function accept(document) {
    // The empty value of a withheld or redacted version is not the document's value.
    if (document?.withheld) {
      const { namespace, key, version } = document;
      console.error(`version ${version} of ${namespace}/${key} is withheld; keeping the old value`);
    } else if (!document?.forgotten) onChange(document?.deleted ? undefined : document);
  }

  return watch(cluster, 'config', name, {
    onSnapshot(chunks) {
      accept(chunks.flatMap((chunk) => chunk.documents)[0]);
    },
    onChanges({ documents }) {
      for (const document of documents) accept(document);
    },
  });
}

async function watch(cluster, service, request, { onSnapshot, onChanges }) {
  /** The header of the last message that was applied. Without one, the watch starts with a snapshot. */
  let applied;

  async function follow(member) {
    const afterRevision = applied?.revision;
    const stream = member[service].watch({ ...request, progressMs, afterRevision }, cluster.metadata);
    let chunks = [];
    let chunkRevision;
    for await (const { header, snapshot, changes, progress } of messagesOf(stream, maxSilenceMs)) {
      if (applied && (header.clusterId !== applied.clusterId || header.timelineId !== applied.timelineId)) {
        if (Number(header.staleMs) > 0) throw unavailable('the member may be left over from an old cluster');
        return;
      }
      if (progress && Number(progress.leaderContactAgeMs) > maxContactAgeMs) {
        console.log(`stale: ${progress.leaderContactAgeMs} ms`);
        throw unavailable('the member is cut off');
      }
      // A resumed watch gets a snapshot too, if the changes that it missed have been compacted.
      if (snapshot) {
        // A chunk with another revision starts the snapshot over.
        if (header.revision !== chunkRevision) chunks = [];
        chunkRevision = header.revision;
        chunks.push(snapshot);
        if (snapshot.more) continue;
        onSnapshot(chunks.splice(0));
      }
      if (changes) onChanges(changes);
      if (snapshot || changes || progress) applied = header;
    }
  }

  for (;;) {
    await cluster.withFailover(follow).catch((error) => {
      if (error.code !== status.OUT_OF_RANGE) throw error;
    });
    // The cluster has another timeline ID, or has not reached our revision. It was restored or re-created: start over.
    applied = undefined;
  }
}
