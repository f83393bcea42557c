import { useState } from 'preact/hooks';
import type { AuditEntry } from '../../wire/http/access.js';
import type { Bytes } from '../../wire/http/common.js';
import type { KeyDetails as Details, KeyValue } from '../../wire/http/keys.js';
import type { Lease } from '../../wire/http/services.js';
import { contentOf } from '../documents/content.js';
import { download } from '../documents/files.js';
import { hrefWith, navigate } from '../frame/router.js';
import { bytesOf, readable, readableValue } from '../text/bytes.js';
import { duration } from '../text/times.js';
import { number, sentence, size } from '../text/words.js';
import { Button } from '../ui/button.js';
import { Fact, Section } from '../ui/layout.js';
import { Loading } from '../ui/loading.js';
import { ReadFailure } from '../ui/notice.js';
import { Time } from '../ui/time.js';
import { DeleteKey } from './delete-dialogs.js';
import { useKey } from './use-key.js';

export function KeyDetails({ of }: { of: Bytes }) {
  const live = useKey(of);
  const [deleting, setDeleting] = useState<Details>();
  return (
    <Section title={readable(of)} class="key">
      {live.error?.reason === 'KEY_NOT_FOUND' ? (
        <p class="quiet">This key does not exist.</p>
      ) : (
        <ReadFailure what="this key" of={live} />
      )}
      {live.data && <Actions {...live.data} onDelete={() => setDeleting(live.data)} />}
      {deleting && <DeleteKey seen={deleting} onClose={() => setDeleting(undefined)} />}
      {live.data ? <Facts {...live.data} /> : !live.error && <Loading what="the key" />}
      {live.data && hasChanged(live.data.current) && <Earlier {...live.data} />}
    </Section>
  );
}

function Actions({ current, readOnly, mayDelete, onDelete }: Details & { onDelete: () => void }) {
  const reason = readOnly && sentence(readOnly);
  const fileName = readableValue(current.key).split('/').at(-1) || 'value';
  return (
    <div class="actions">
      <Button disabled={reason} onClick={() => navigate(hrefWith({ view: 'edit' }))}>
        Edit
      </Button>
      <Button kind="harm" writes disabled={!mayDelete && reason} onClick={onDelete}>
        Delete
      </Button>
      <Button kind="bare" onClick={() => download(fileName, contentOf(bytesOf(current.value)))}>
        Download
      </Button>
      {reason && <p class="hint breaks">{reason}</p>}
    </div>
  );
}

function Facts({ current, consul, writes }: Details) {
  const { lease } = current;
  const writer = writes.find(({ revision }) => revision === current.revision);
  return (
    <dl class="facts">
      <Fact name="Value">
        <section class="value" aria-label="Value" tabIndex={0}>
          <Value of={current} />
        </section>
      </Fact>
      <Fact name="Size">{size(current.size)}</Fact>
      <Fact name="Lease">
        {lease && <span class="mono">{lease.id}</span>}
        {lease ? `, ${expiryText(lease)}` : 'none'}
      </Fact>
      <Fact name="Consul">{consul && `flags ${consul.flags}${consul.locked ? ', locked by a session' : ''}`}</Fact>
      <Fact name="Version">{number(current.version)}</Fact>
      <Fact name="Created">
        <When revision={current.createRevision} writes={writes} />
      </Fact>
      <Fact name="Changed">{hasChanged(current) && <When revision={current.revision} writes={writes} />}</Fact>
      <Fact name="Written by">
        {writer && `${writer.user || writer.via}, via ${writer.protocol} from ${writer.from}`}
      </Fact>
    </dl>
  );
}

/** The version does not tell, because that of a service's settings can start above 1. */
function hasChanged({ revision, createRevision }: Details['current']): boolean {
  return revision > createRevision;
}

function expiryText({ neverExpires, remainingMs, ttlMs }: Lease): string {
  return neverExpires ? 'a Consul session without a TTL' : `${duration(remainingMs)} left of ${duration(ttlMs)}`;
}

function Earlier({ current, earlier, writes }: Details) {
  const all = current.version - 1;
  const isComplete = earlier.at(-1)?.revision === current.createRevision;
  const extent = !isComplete && `${earlier.length} of ${number(all)}; compaction removes old ones`;
  return (
    <Section title="Previous values" beside={<span class="faint small">{extent}</span>}>
      <ol class="log">
        {earlier.map((each) => (
          <li key={each.revision}>
            <span class="faint">version {number(each.version)}</span>
            <div>
              <Value of={each} />
              <p>
                <When revision={each.revision} writes={writes} />
              </p>
            </div>
          </li>
        ))}
      </ol>
    </Section>
  );
}

function Value({ of }: { of: KeyValue }) {
  if (of.size === 0) return <span class="faint">empty</span>;
  return <span class="mono breaks">{`${readableValue(of.value)}${of.cut ? '…' : ''}`}</span>;
}

/** Shows a revision, with its time if the audit log has one. The store itself records no timestamps. */
function When({ revision, writes }: { revision: number; writes: readonly AuditEntry[] }) {
  const write = writes.find((each) => each.revision === revision);
  return (
    <>
      revision {number(revision)}
      {write && ', '}
      {write && <Time at={write.atMs} />}
    </>
  );
}
