/** The SharedWorker's entry point. Unlike Web Locks and service workers, shared workers are available without TLS. */
import { SharedStream } from './data/shared-stream.js';

const stream = new SharedStream();

addEventListener('connect', (event) => {
  if (event instanceof MessageEvent) for (const port of event.ports) stream.serve(port);
});
