// Two private networks serve one domain: the second copies the zone of the first, with a key that neither has made.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { test } from 'node:test'
import { writeWhole } from '../../base/io/file.ts'
import { labMissing } from '../conformance/tools.ts'
import { startInxt } from '../harness/launcher.ts'
import { until } from '../harness/processes.ts'
import { digAt } from './edge-view.ts'
import { startTeamNetwork } from './team-network.ts'

const domain = 'example.test'

async function startClaimant(stack: AsyncDisposableStack) {
  const team = await startTeamNetwork(1, stack, [
    ['origin.privateNetworks=127.0.0.0/8', 'domains.retryMs=1000'],
  ])
  await team.json('ada', `network join ${team.invitation} --as ada`)
  await team.json('ada', 'name register shop --yes')
  const claim = await team.json('ada', `domain claim ${domain} shop`)
  const edge = team.edges[0]!
  // Both networks have the same suffix, so only the token tells their name servers apart.
  const host = `ns1.${/"token":"(\w+)"/.exec(JSON.stringify(claim))![1]}.${domain}`
  return { ...team, edge, host, server: `${edge.address}:${edge.dnsPort}` }
}

test('a network is the secondary of another one', { skip: labMissing() }, async () => {
  await using stack = new AsyncDisposableStack()
  const [first, second] = [await startClaimant(stack), await startClaimant(stack)]
  const [rootZone, key] = [join(first.folder, 'root.zone'), join(first.folder, 'provider.key')]
  const records = [
    '$TTL 5\n. SOA a.root. o.root. 1 3600 600 1209600 5',
    `. NS a.root.\na.root. A ${first.rootAddress}`,
    ...[first, second].map(({ host, edge }) => `${domain}. NS ${host}\n${host} A ${edge.address}`),
  ]
  await writeWhole(rootZone, `${records.join('\n')}\n`)
  const words = ['serve', 'dns', `.=${rootZone}`, '--dns', `${first.rootAddress}:53`]
  stack.use(startInxt(words))
  await writeWhole(
    key,
    `key "XFR.provider." { algorithm hmac-sha512; secret "${randomBytes(64).toString('base64')}"; };`,
  )
  const answers = ({ edge }: typeof first, type: string, text: string) =>
    until(
      `${type} ${text} at port ${edge.dnsPort}`,
      90_000,
      async () => (await digAt(edge, '+short', domain, type)).stdout.includes(text) || undefined,
    )

  await first.json('ada', `domain dns add ${domain} @ MX 10 mail.example.net.`)
  await first.json('ada', `key dns add ${domain} partner --read-only --tsig-file ${key}`)
  await first.json('ada', `domain dns secondary add ${domain} ${second.server} --key-name partner`)
  await answers(first, 'MX', 'mail.example.net')
  assert.match((await digAt(first.edge, '-k', key, domain, 'AXFR')).stdout, /MX\s+10 mail/)
  const handedOver = join(first.folder, `partner.${domain}.key`)
  await second.json('ada', `domain dns primary set ${domain} ${first.server} --tsig-file ${handedOver}`)
  await answers(second, 'MX', 'mail.example.net')
  await first.json('ada', `domain dns add ${domain} @ TXT later`)
  await answers(second, 'TXT', 'later')

  await first.json('ada', `key dns revoke ${domain} partner`)
  const again = await first.run('ada', `key dns add ${domain} again --tsig-file ${key}`)
  assert.match(again.stderr, /has used this secret before, for the key partner/)
})
