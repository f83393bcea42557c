/** The SharedWorker. Unlike Web Locks and service workers, it is there without TLS. */
import { SharedStream } from './data/shared-stream.js';

const stream = new SharedStream();

addEventListener('connect', (event) => {
  if (event instanceof MessageEvent) for (const port of event.ports) stream.serve(port);
});
