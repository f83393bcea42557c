/** The program of the thread that src/config/content-worker.ts starts. */
import { parentPort } from 'node:worker_threads';
import type { JobKind, Question } from './jobs.js';
import { answer } from './work.js';

parentPort?.on('message', (question: Question<JobKind>) => parentPort?.postMessage(answer(question)));
