// An earlier release creates a private network, whose three edges are upgraded in turn. Visitors of a signed domain
// notice nothing, and at each stage the commands and libraries of both releases work.

import { projectRoot as present } from '../harness/processes.ts'
import { Servers, serverAt, suffix } from './servers.ts'
import { publishSignedDomain } from './signed-domain.ts'
import { beginStage, Visitors } from './visitors.ts'

const founder = serverAt(1)
const second = serverAt(2)
/** With two edges, the key-value store would pause while one restarts. */
const third = serverAt(3)
const edges = [founder, second, third]
const lastCommands = [
  'app status notes',
  'app logs notes',
  'app volume export notes notes notes.tar',
  'stats shop',
  'logs shop',
  'history shop',
  'rollback shop',
  'network history',
]

export async function upgradePrivateNetwork(earlier: string, stack: AsyncDisposableStack): Promise<void> {
  beginStage('the earlier release creates a private network')
  const servers = await Servers.open(stack)
  const create = `network create --domain ${suffix} --authority none --set hosting.run=on`
  await servers.startEdge(earlier, founder, create)
  const enter = `edge join ${await servers.invite(earlier, founder, 'edge')}`
  const enterAsHost = `${enter} --set hosting.run=on`
  await Promise.all([
    servers.startEdge(earlier, second, enterAsHost),
    servers.startEdge(earlier, third, enter),
  ])
  const invitation = await servers.invite(earlier, founder, 'administrator')
  await servers.inxt(earlier, 'ada', `network join ${invitation} --as ada`)
  const visit = await publishSignedDomain(servers, earlier, edges, stack)
  const ada = await servers.publisher('ada', edges)
  /** The library uses a key that the other release has made. */
  const work = async (program: string, stage: string): Promise<void> => {
    const other = program === present ? earlier : present
    const { token } = await ada.command(other, `key new ${stage} --site shop --scope publish,values`)
    await ada.changeSite(program, stage, token)
  }
  await ada.changeSite(earlier, 'before')
  await ada.deploy(earlier, 'before')
  await work(present, 'no-edge-upgraded')

  const visitors = stack.use(new Visitors(edges, visit))
  beginStage('the second edge is upgraded')
  await servers.startEdge(present, second, enterAsHost)
  await ada.checkNotes()
  await work(present, 'one-edge-upgraded')
  await work(earlier, 'one-edge-upgraded-earlier-client')
  await ada.deploy(present, 'one-edge-upgraded')

  beginStage('the third edge is upgraded')
  await servers.startEdge(present, third, enter)
  beginStage('the first server is upgraded')
  await servers.startEdge(present, founder, create)
  await ada.checkNotes()
  await work(present, 'all-upgraded')
  await visitors.requireNoFailure()
  await work(earlier, 'all-upgraded-earlier-client')
  await ada.deploy(earlier, 'earlier-command')
  await ada.deploy(earlier, 'earlier-library', 'library')
  for (const program of [earlier, present]) for (const line of lastCommands) await ada.command(program, line)
}
