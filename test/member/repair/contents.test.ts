import { expect, test } from 'vitest';
import { SKIPPED_REVISIONS_RECORD } from '../../../src/core/model/skipped-revisions.js';
import { MachineContents } from '../../../src/member/repair/contents.js';
import { RecordBuffer } from '../../../src/storage/record-buffer.js';
import { versionKey } from '../../../src/storage/schema.js';
import { writeVersion } from '../../../src/storage/version-record.js';
import { version } from '../../storage/samples.js';

const afterGap = 2 ** 32;
const skipped = version(afterGap, 0, { key: SKIPPED_REVISIONS_RECORD, value: Buffer.from('3') });

test.each([
  [[version(2), version(3), skipped, version(afterGap + 1)], []],
  [[version(2), skipped], [{ first: 3, last: 3 }]],
  [[version(2), version(3), version(afterGap + 1)], [{ first: 4, last: afterGap }]],
])('revisions that an import skipped are not missing, but those around them can be (%#)', (versions, missing) => {
  const contents = new MachineContents();
  for (const each of versions) {
    const out = new RecordBuffer();
    out.start(0);
    out.startValue();
    writeVersion(out, each);
    out.finish();
    // The last four bytes are the record's checksum.
    contents.add(versionKey(1, each.modRevision, 0), Buffer.from(out.value.subarray(0, -4)));
  }
  expect(contents.missing).toEqual(missing);
});
