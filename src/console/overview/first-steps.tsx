import { Command, quorate } from '../ui/command.js';
import { Step } from '../ui/layout.js';

export function FirstSteps() {
  return (
    <div>
      <h2 class="hidden">First steps</h2>
      <ol class="steps">
        <Step title="Publish a document">
          <p>Applications that watch it receive every change immediately.</p>
          <Command words={quorate('config', 'put', 'prod/greeting', 'hello', '--comment', 'first version')} />
        </Step>
        <Step title="Register a service">
          <p>
            This registers the service <code>web</code> on port 80. Press Ctrl-C to deregister it.
          </p>
          <Command words={quorate('service', 'register', 'prod/web', '127.0.0.1:80', '--id', 'w1')} />
        </Step>
        <Step title="Or use your existing tools">
          <p>etcd and Consul clients only need this address:</p>
          <Command words={['etcdctl', '--endpoints', location.origin, 'put', 'hello', 'world']} />
        </Step>
      </ol>
      <section class="quiet">
        <p>
          In a source checkout, first run <code>alias quorate="node $PWD/dist/bin/quorate.cjs"</code>.
        </p>
        <p>
          Migrating from etcd? <code>quorate import --from-etcd 10.0.0.1:2379</code> imports all keys.
        </p>
      </section>
    </div>
  );
}
