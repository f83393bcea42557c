import { sendFourLetterWord } from './client.js';

/**
 * Returns the problems that Solr's ZooKeeper status page would show for a connect string. The page is green if there
 * are none. Solr checks the connect string's servers as long as /zookeeper/config is empty.
 */
export async function solrProblems(addresses: readonly string[]): Promise<string[]> {
  const problems: string[] = [];
  const servers: Map<string, string>[] = [];
  for (const address of addresses) {
    const fields = new Map<string, string>();
    servers.push(fields);
    if ((await sendFourLetterWord(address, 'ruok')) !== 'imok') problems.push(`${address} is not ok`);
    for (const [word, separator] of Object.entries({ mntr: '\t', conf: '=' })) {
      for (const line of (await sendFourLetterWord(address, word)).trimEnd().split('\n')) {
        const [name = '', value] = line.split(separator);
        if (value) fields.set(name, value);
        else problems.push(`unexpected line: ${line}`);
      }
    }
  }
  const inState = (...states: string[]) => servers.filter((each) => states.includes(each.get('zk_server_state') ?? ''));
  const [leader, ...rivals] = inState('leader');
  if (!leader || rivals.length > 0) return [...problems, 'there must be one leader'];
  const reported = Math.max(...['zk_followers', 'zk_synced_followers'].map((name) => Number(leader.get(name) ?? 0)));
  const found = inState('follower', 'observer').length;
  if (reported !== found) problems.push(`the leader reports ${reported} followers, but there are ${found}`);
  return problems;
}
