// A private network of release 0.3.0 is upgraded and becomes a team. Visitors of a signed domain notice neither the
// conversion nor the removal of its publisher. All edges stop for the upgrade, because edges of 0.3.0 cannot be peers
// of today's.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { DnsKey } from '../../client/domains/domain-keys.ts'
import type { ListedMember } from '../../client/team/members.ts'
import { parseInvitation } from '../../registry-contract/built-in/invitation.ts'
import { projectRoot as present, until } from '../harness/processes.ts'
import { flagsOf, Servers, serverAt, suffix } from './servers.ts'
import { domain, page, publishSignedDomain } from './signed-domain.ts'
import { beginStage, Visitors } from './visitors.ts'

export const releaseWithoutTeams = '49330af7'
const founder = serverAt(1)
const second = serverAt(2)
const edges = [founder, second]

export async function convertToTeam(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('release 0.3.0 creates a private network')
  const servers = await Servers.open(stack)
  await servers.startEdge(earlier, founder, `network create --domain ${suffix} --authority none`)
  const enter = `edge join ${await servers.invite(earlier, founder, 'edge')}`
  await servers.startEdge(earlier, second, enter)
  const invitation = await servers.invite(earlier, founder, 'publisher')
  for (const who of ['ada', 'ben', 'cleo', 'dora'])
    await servers.inxt(earlier, who, `network join ${invitation} --as ${who}`)
  const visit = await publishSignedDomain(servers, earlier, edges, stack)
  await servers.inxt(earlier, 'ada', `dns key add ${domain} acme`)
  const visitEach = () => Promise.all(edges.map(edge => visit([edge])))

  beginStage('all edges are upgraded')
  await servers.stopAll()
  await servers.startEdge(present, founder, `network create --domain ${suffix}`)
  await servers.startEdge(present, second, `${enter} --set hosting.run=on`)
  await until('all edges serve the domain as before', 60_000, visitEach)
  const visitors = stack.use(new Visitors(edges, visit))

  await reassignNames(servers)
  await convert(servers, earlier)
  beginStage('the command of 0.3.0 updates an application with a volume')
  const ben = await servers.publisher('ben', edges)
  await ben.deploy(present, 'first')
  await ben.deploy(earlier, 'second')
  await removePublisher(servers)
  await visitEach()
  await replaceAdministrator(servers)
  await requireKeys(servers, earlier)
  await visitors.requireNoFailure()
}

async function reassignNames(servers: Servers): Promise<void> {
  beginStage('names still belong to members')
  await servers.inxt(present, 'dora', 'publish corp wiki')
  await servers.refuses(present, second, 'network remove dora', /the sequencer is 203\.0\.113\.1/)
  await servers.refuses(present, founder, 'network remove dora', /dora owns 1 name: wiki/)
  await servers.inxt(present, founder, 'network assign wiki cleo --yes')
  await servers.inxt(present, founder, 'network assign wiki dora --yes')
  const { names } = await servers.inxt(present, founder, 'network remove dora --names-to ben --yes')
  assert.deepEqual(names, ['wiki'])
}

async function convert(servers: Servers, earlier: string): Promise<void> {
  beginStage('the network converts')
  const command = 'network convert --administrator cleo --yes'
  const { members } = await servers.inxt(present, founder, command)
  assert.deepEqual(Object.fromEntries(members.map(({ name, sites }: ListedMember) => [name, sites])), {
    edge1: 'all',
    edge2: 'all',
    ada: ['corp'],
    ben: ['wiki'],
    cleo: 'all',
  })
  assert.equal((await servers.inxt(present, founder, command)).isChanged, false)
  await servers.refuses(present, 'ben', 'publish corp corp', /ben has no right to corp/)
  await servers.inxt(earlier, 'ada', 'publish corp blog')
  const invitation = await servers.invite(present, 'cleo', 'edge')
  assert.equal(parseInvitation(invitation).authority, 'none')
  const late = serverAt(3)
  const enter = `edge join ${invitation} --no-start --address ${late} --listen ${late} ${flagsOf(late)}`
  await servers.refuses(earlier, late, enter, /too old for this network/)
}

async function removePublisher(servers: Servers): Promise<void> {
  beginStage('ada is removed, and ben goes on')
  await servers.refuses(present, 'cleo', 'network remove ada', /the key acme of corp\.test/)
  await servers.inxt(present, 'cleo', 'network remove ada --keep-keys')
  const { keys } = await servers.inxt(present, 'cleo', `dns key list ${domain}`)
  assert.deepEqual(
    keys.map((key: DnsKey) => key.isValid),
    [true],
  )
  await servers.refuses(present, 'ada', `dns set ${domain} @ MX 10 elsewhere.example.net`, /member|removed/)
  await servers.inxt(present, 'cleo', 'network assign corp ben --yes')
  writeFileSync(join(servers.folder, 'corp', 'news.txt'), 'by ben')
  await servers.inxt(present, 'ben', 'publish corp corp')
  await servers.inxt(present, 'ben', `dns add ${domain} news TXT ben`)
  for (const edge of edges) assert.equal(await page(edge, domain, '/news.txt'), '200 by ben')
}

async function replaceAdministrator(servers: Servers): Promise<void> {
  beginStage('a server replaces the last administrator')
  await servers.inxt(present, second, 'network remove cleo --yes')
  const invitation = await servers.invite(present, second, 'administrator')
  await servers.inxt(present, 'eve', `network join ${invitation} --as eve`)
  assert.equal((await servers.inxt(present, 'eve', 'network role ben viewer')).role, 'viewer')
  await servers.refuses(present, 'ben', 'kv put greeting corp', /ben is a viewer/)
  const { changes } = await servers.inxt(present, 'eve', 'network history --limit 100')
  assert.match(
    changes.map(({ by, what }: Record<string, string>) => `${by} ${what}`).join('\n'),
    /^ben published corp.*^cleo removed ada.*^ada changed the records.*^ada published corp/ms,
  )
  assert.match(
    JSON.stringify(await servers.inxt(present, 'eve', 'network history corp')),
    /"ada","what":"set the secret PASSWORD/,
  )
}

async function requireKeys(servers: Servers, earlier: string): Promise<void> {
  beginStage('the network requires keys')
  await servers.inxt(present, 'ada', `dns list ${domain}`)
  assert.equal((await servers.inxt(present, 'eve', 'network require-keys --yes')).isChanged, true)
  await servers.refuses(present, 'ada', `dns list ${domain}`, /ada was removed/)
  await servers.refuses(earlier, 'ben', 'network members', /needs a key/)
  await servers.inxt(present, 'ben', `dns list ${domain}`)
}
