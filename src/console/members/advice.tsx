/** What to do about a member: the steps, cheapest first. */
import { useState } from 'preact/hooks';
import type { Cluster, Member } from '../../wire/http/cluster.js';
import { traffic } from '../data/cluster.js';
import { useStore } from '../data/store.js';
import { Command, quorate } from '../ui/command.js';
import { Section, Step } from '../ui/layout.js';
import { hostOf, portOf, successorOf } from './successor.js';
import { catchUpText, connectionText, memberName, slowDiskText, votes } from './verdict.js';

interface Props {
  readonly member: Member;
  readonly cluster: Cluster;
}

export function Advice(props: Props) {
  return (
    <Section title={`What to do about ${memberName(props.member)}`} class="advice">
      <ol class="steps">{props.member.state === 'silent' ? <Silent {...props} /> : <Behind {...props} />}</ol>
    </Section>
  );
}

/** Members on several machines have certificates, which come in the files of `quorate invite`. */
function isLocal({ peerAddress }: Pick<Member, 'peerAddress'>): boolean {
  return /^(127\.|localhost:|\[::1\])/.test(peerAddress);
}

/** How a member starts that is in no settings file. */
function joining(member: Pick<Member, 'name' | 'clientAddress' | 'peerAddress'>, { members }: Cluster): string[] {
  if (!isLocal(member)) return ['--join-file', `${member.name}.join`];
  const others = members.filter(votes).map(({ clientAddress }) => clientAddress);
  return [
    '--name',
    member.name,
    '--join',
    others.join(','),
    '--client',
    member.clientAddress,
    '--peer',
    member.peerAddress,
  ];
}

function Silent({ member, cluster }: Props) {
  const start =
    isLocal(member) && !member.learner
      ? ['--name', member.name, '--settings', 'cluster.yml']
      : joining(member, cluster);
  return (
    <>
      <Step title="See if the machine is there">
        <p>{connectionText(member, cluster)} If it has ended, its log says why.</p>
      </Step>
      {member.name !== '' && (
        <Step
          title={member.learner && !member.report ? 'Start the member' : 'Start the member again, if its disk is whole'}
        >
          <p>It catches up by itself. On {hostOf(member.peerAddress)}, by its service manager or like this:</p>
          <Command words={['quorate', 'member', ...start]} />
        </Step>
      )}
      <Replace member={member} cluster={cluster} when="the machine is lost" />
    </>
  );
}

function Behind({ member, cluster }: Props) {
  const gain = useStore(traffic).at(-1)?.gains.get(member.id);
  return (
    <>
      <Step title="Wait: it catches up by itself">
        <p>
          {catchUpText(member, gain)} Until then reads from {member.name} wait, or go to another member.
          {member.report?.recovering && ' It does not vote meanwhile.'}
        </p>
      </Step>
      <Step title="If it stays slow, look at its disk">
        <p>
          {slowDiskText(member, cluster)} Something else may write to it, or it fails. On {hostOf(member.peerAddress)}:
        </p>
        <Command words={['iostat', '-x', '1']} />
      </Step>
      <Replace member={member} cluster={cluster} when="the disk fails" />
    </>
  );
}

function Replace({ member, cluster, when }: Props & { when: string }) {
  const [typed, setTyped] = useState(isLocal(member) ? hostOf(member.peerAddress) : '');
  // The first command adds the successor: the last must still be about that one.
  const [members] = useState(cluster.members);
  // A change of members is a write.
  if (!cluster.hasQuorum || member.name === '') return null;
  if (member.learner)
    return (
      <Step title={`Or remove it, if ${when}`}>
        <p>A learner has no vote: the majority stays as it is.</p>
        <Command words={quorate('cluster', 'remove', member.name)} />
      </Step>
    );
  const host = typed.trim() || 'NEW_HOST';
  const { name, client, peer } = successorOf(member, members, host);
  const addresses = ['--client', client, '--peer', peer];
  return (
    <Step title={`Or replace it, if ${when}`}>
      <p>
        Run these, the last one on the new machine. {name} votes once it has caught up, and {member.name} is out.
      </p>
      <label class="inline">
        Host of {name}{' '}
        <input
          class="mono"
          value={typed}
          placeholder="10.0.0.14"
          onInput={(event) => setTyped(event.currentTarget.value)}
        />
      </label>
      {!isLocal({ peerAddress: peer }) && (
        <Command
          words={[
            'quorate',
            'invite',
            name,
            host,
            '--client-port',
            `${portOf(client)}`,
            '--peer-port',
            `${portOf(peer)}`,
          ]}
        />
      )}
      <Command words={quorate('cluster', 'replace', member.name, name, ...addresses)} />
      <Command words={['quorate', 'member', ...joining({ name, clientAddress: client, peerAddress: peer }, cluster)]} />
    </Step>
  );
}

export function LastResort({ cluster: { servedBy } }: { cluster: Cluster }) {
  return (
    <Section title="If they never come back" class="advice">
      <p class="quiet">
        First make sure that they do not work on without {servedBy}, behind a cut in the network. Then stop {servedBy},
        save what its data directory holds, and make a new cluster from that, as docs/operations/backup-and-repair.md
        describes. Writes that only the others had are lost.
      </p>
      <Command words={['quorate', 'data', 'rescue', `data/${servedBy}`, 'rescued.snapshot']} />
    </Section>
  );
}
