/** Like last-release.test.ts, for the logs of the earlier feature levels. */
import { test } from 'vitest';
import { expectRecordedState, lastLevel, levels, recordingsOf } from './recordings.js';

const earlier = levels.filter((level) => level < lastLevel).flatMap(recordingsOf);

test.each(earlier)('replaying %s produces the recorded state', expectRecordedState);
