/** Entry point of the worker thread started by ContentWorker. */

import { parentPort, workerData } from 'node:worker_threads';
import type { JobKind, JobRequest } from '../../content/jobs.js';
import { OutcomeCache } from '../../content/outcome-cache.js';
import { runJob } from '../../content/work.js';
import type { ThreadOptions } from './job-thread.js';

// The YAML parser reads a debug environment variable for every token. That is slow with the real `process.env`, and
// would print documents if the variable were set.
process.env = {};

/** It ends with the thread, which stops when it is idle or the member runs out of memory. */
const cache = new OutcomeCache((workerData as ThreadOptions).cacheBytes);

parentPort?.on('message', (request: JobRequest<JobKind>) =>
  parentPort?.postMessage(runJob(request, request.timeoutMs, cache)),
);
