// A network that uses devices and other new things goes back to release 0.5.0, as a container does, and returns.

import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { readSettingsFile } from '../../cli/commands/edge/settings-file.ts'
import { findUnsupported } from '../../cli/earlier-releases/unsupported-in-050.ts'
import { projectRoot as present, ran, until } from '../harness/processes.ts'
import { Servers, serverAt, suffix } from './servers.ts'
import { domain, page, publishSignedDomain } from './signed-domain.ts'
import { beginStage } from './visitors.ts'

/** Release 0.5.0, the last one without devices. */
export const releaseWithoutDevices = '5d75ee93'

const address = serverAt(1)
const create = `network create --domain ${suffix} --authority none`

export async function goBackAndReturn(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('the earlier release creates a network, and could serve it after an upgrade')
  const servers = await Servers.open(stack)
  const unsupportedNames = async (): Promise<(readonly string[])[]> => {
    const data = join(servers.folder, address)
    const { settings } = await readSettingsFile(join(data, 'edge.json'))
    return (await findUnsupported(data, settings)).map(({ names }) => names)
  }
  await servers.startEdge(earlier, address, create)
  const invitation = await servers.invite(earlier, address, 'administrator')
  await servers.inxt(earlier, 'ada', `network join ${invitation} --as ada`)
  const visit = await publishSignedDomain(servers, earlier, [address], stack)
  await servers.startEdge(present, address, create)
  assert.deepEqual(await unsupportedNames(), [])

  beginStage('a device makes changes, and the check names them')
  const { link } = await servers.inxt(present, 'ada', 'network device link')
  const phone = (words: string, input?: string) => servers.inxt(present, 'phone', words, input)
  await phone(`network join ${link} --as phone`)
  await phone('secret set PASSWORD corp --yes', 'sesame')
  await phone(`dns add ${domain} phone TXT phone`)
  await phone('key new ci --site corp --scope publish')
  await phone('domain add added.test --yes')
  await phone('dns add added.test phone TXT added')
  const ban = await phone('rule add corp limit 600/min --ban 1h --yes')
  writeFileSync(join(servers.folder, 'corp', 'index.html'), 'a draft')
  const draft = new URL((await phone('publish corp corp --preview --yes')).url)
  const visitDraft = () => page(address, draft.hostname, draft.pathname + draft.search)
  const draftPage = await visitDraft()
  await servers.inxt(present, 'ada', `dns add ${domain} later TXT later`)
  assert.deepEqual(await unsupportedNames(), [
    ['added.test'],
    [`${ban.id} of corp`],
    ['phone of ada'],
    ['ci'],
    ['PASSWORD of corp'],
    ['corp'],
    [domain],
  ])

  beginStage('a stolen device invites, and is revoked')
  const stolen = await servers.inxt(present, 'ada', 'network device link')
  await servers.inxt(present, 'stolen', `network join ${stolen.link} --as stolen`)
  const { invitation: thiefs, id } = await servers.inxt(present, 'stolen', 'network invite administrator')
  await servers.inxt(present, 'ada', 'network device revoke stolen')
  await until('the sequencer has revoked its invitation', 60_000, async () =>
    JSON.stringify(await servers.inxt(present, 'ada', 'network history')).includes(
      `revoked the invitation ${id}`,
    ),
  )

  beginStage('the earlier release does what the check has said, and rewrites its files')
  await servers.startEdge(earlier, address, create)
  await shows(() => page(address, `corp.${suffix}`, '/state'), '200 undefined hello')
  await shows(() => textOf(`phone.${domain}`), '"phone"')
  await shows(() => textOf(`later.${domain}`), '"later"')
  assert.equal(await textOf('phone.added.test'), '')
  await servers.refuses(earlier, 'ada', `dns add ${domain} old TXT old`, /not signed by anyone/)
  await servers.refuses(earlier, 'thief', `network join ${thiefs} --as thief`, /revoked/)
  assert.notEqual(await visitDraft(), draftPage)
  // A new preview makes that release delete those whose signer it does not know.
  writeFileSync(join(servers.folder, 'corp', 'index.html'), 'another draft')
  await servers.inxt(earlier, 'ada', 'publish corp corp --preview --yes')
  await servers.inxt(earlier, 'ada', 'secret set OTHER corp --yes', 'other')
  const block = await servers.inxt(earlier, 'ada', 'rule add corp block --path /closed/* --yes')
  const ruleIds = async (program: string): Promise<string[]> => {
    const { rules } = await servers.inxt(program, 'ada', 'rule list corp')
    return rules.map(({ id }: { id: string }) => id).sort()
  }
  assert.deepEqual(await ruleIds(earlier), [block.id])

  beginStage('the present release has everything again')
  await servers.startEdge(present, address, create)
  await until('the visit is as before', 60_000, () => visit([address]).then(() => true))
  await shows(() => textOf('phone.added.test'), '"added"')
  await shows(visitDraft, draftPage)
  assert.deepEqual(await ruleIds(present), [ban.id, block.id].sort())
  await phone(`dns add ${domain} again TXT again`)
}

async function textOf(host: string): Promise<string> {
  return (await ran('dig', [`@${address}`, '+short', host, 'TXT'])).stdout.trim()
}

function shows(read: () => Promise<string>, expected: string): Promise<boolean> {
  return until(`the edge shows ${expected}`, 60_000, async () => {
    assert.equal(await read(), expected)
    return true
  })
}
