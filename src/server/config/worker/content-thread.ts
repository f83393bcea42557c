/** The program of the thread that src/server/config/content-worker.ts starts. */
import { parentPort } from 'node:worker_threads';
import type { JobKind, Question } from './jobs.js';
import { answer } from './work.js';

// The YAML parser looks up a debug variable for every token. That is slow in the real environment, and if set it would print documents.
process.env = {};

parentPort?.on('message', (question: Question<JobKind>) =>
  parentPort?.postMessage(answer(question, question.timeoutMs)),
);
