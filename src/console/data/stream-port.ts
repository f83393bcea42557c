import { SharedStream } from './shared-stream.js';
import type { FromTab, ToTab } from './stream-messages.js';

/** The build substitutes this constant's value. */
declare const STREAM_WORKER_URL: string;

interface ScriptPolicy {
  createScriptURL(url: string): string;
}
declare const trustedTypes: { createPolicy(name: string, rules: ScriptPolicy): ScriptPolicy } | undefined;

const rules: ScriptPolicy = { createScriptURL: () => STREAM_WORKER_URL };
const policy = typeof trustedTypes === 'undefined' ? rules : trustedTypes.createPolicy('stream-worker', rules);

/** A tab's connection to the event stream: through the shared worker, or direct if no worker is available. */
export class StreamPort {
  isShared = true;
  private port: MessagePort;
  private following: FromTab | undefined;

  constructor(private readonly onMessage: (message: ToTab) => void) {
    try {
      const worker = new SharedWorker(policy.createScriptURL(STREAM_WORKER_URL));
      worker.onerror = () => this.doWithoutWorker();
      this.port = this.listen(worker.port);
    } catch {
      this.port = this.ownStream();
    }
  }

  send(message: FromTab): void {
    if (message.name !== 'reopen') this.following = message;
    this.port.postMessage(message);
  }

  close(): void {
    this.send({ name: 'leave' });
    this.port.onmessage = null;
  }

  private doWithoutWorker(): void {
    this.port = this.ownStream();
    if (this.following) this.send(this.following);
  }

  private ownStream(): MessagePort {
    const { port1, port2 } = new MessageChannel();
    new SharedStream().serve(port2);
    this.isShared = false;
    return this.listen(port1);
  }

  private listen(port: MessagePort): MessagePort {
    port.onmessage = ({ data }: MessageEvent<ToTab>) => this.onMessage(data);
    return port;
  }
}
