import { Command, quorate } from '../ui/command.js';
import { Step } from '../ui/layout.js';

export function FirstSteps() {
  return (
    <div>
      <h2 class="hidden">First steps</h2>
      <ol class="steps">
        <Step title="Publish a document">
          <p>Programs that follow it get each change at once.</p>
          <Command words={quorate('config', 'put', 'prod/greeting', 'hello', '--comment', 'first words')} />
        </Step>
        <Step title="Register a service">
          <p>
            As the program <code>web</code> on port 80. Ctrl-C takes it away again.
          </p>
          <Command words={quorate('service', 'register', 'prod/web', '127.0.0.1:80', '--id', 'w1')} />
        </Step>
        <Step title="Or use what you have">
          <p>Programs for etcd or Consul need only this address:</p>
          <Command words={['etcdctl', '--endpoints', location.origin, 'put', 'hello', 'world']} />
        </Step>
      </ol>
      <section class="quiet">
        <p>
          In a checkout of the sources, <code>quorate</code> is <code>npx quorate</code>.
        </p>
        <p>
          Moving from etcd? <code>quorate import --from-etcd 10.0.0.1:2379</code> brings all keys along.
        </p>
      </section>
    </div>
  );
}
