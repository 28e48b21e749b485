// Runs the commands that read the chain, as a new user behind one endpoint, and counts their requests.

import { endpointUrl, type ModelName, models } from './endpoint-models.ts'
import type { Operator } from './operator.ts'
import { suffix, type World } from './world.ts'

export interface Outcome {
  readonly requests: number
  /** The output of a command that failed, or that lacks what it should show. */
  readonly failure: string | undefined
}

const otherAccount = '0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed'

/** Words in capitals differ between the runs. */
const commands: readonly (readonly [command: string, shown?: string])[] = [
  [`network add ${suffix} --name open --rpc RPC`],
  ['network use open'],
  ['network show'],
  ['network delegation --check'],
  ['shop'],
  ['shop --buy 100 --yes'],
  ['wallet balance'],
  [`wallet send ${otherAccount} 1 --yes`],
  // The chain of the first day is a year behind the clock.
  ['name register SITE --years 2 --yes'],
  ['publish SITE-1 SITE --yes'],
  ['publish SITE-2 SITE --dry-run'],
  ['publish SITE-2 SITE --yes'],
  ['sites', 'SITE'],
  ['history SITE'],
  ['rollback SITE --yes'],
  ['stats SITE'],
  ['status'],
  ['doctor SITE'],
  [`why SITE.${suffix}`],
  ['name show SITE', 'SITE'],
  ['name renew SITE --yes'],
  ['domain claim SITE.com SITE --edges all --yes'],
  ['domain list', 'SITE.com'],
  ['domain release SITE.com --yes'],
  ['key deploy new SITE --yes'],
  ['key deploy list SITE'],
  ['key deploy revoke SITE --yes'],
  ['account deposit 30 --yes'],
  ['account show', 'SITE'],
  ['account allow --yes'],
  ['account review'],
  ['account withdraw 1 --yes'],
  ['earnings verify'],
  ['powers show'],
  ['treasury show'],
  ['unpublish SITE --yes'],
  ['team create ada --yes'],
  ['team move TEAM SITE --yes'],
  ['team members SITE', 'ada'],
  ['earnings show EDGE'],
  ['earnings claim EDGE'],
  ['doctor EDGE'],
]

/** Commands that must exit with 2, and say why, if an endpoint without an archive has dropped their events. */
const needingEvents = /^(history|name show|account review|earnings verify|powers show)/

export async function runCommands(
  world: World,
  model: ModelName,
  operator: Operator,
): Promise<Map<string, Outcome>> {
  const site = `${model}-${world.day}`
  const rpc = endpointUrl(model, site)
  const edge = `${operator.files} --set chain.rpc=${rpc}`
  const values: Record<string, string> = { SITE: site, RPC: rpc, EDGE: edge }
  const filled = (text: string): string =>
    text.replaceAll(/SITE|RPC|EDGE|TEAM/g, word => values[word] ?? word)
  for (const n of [1, 2])
    await world.lab.type(`mkdir ${site}-${n} && echo ${site} ${n} >${site}-${n}/index.html`)
  await world.newWallet(site)
  const outcomes = new Map<string, Outcome>()
  for (const [command, shown = ''] of commands) {
    const before = await world.countRequests(rpc)
    const { code, stdout, stderr } = await world.try(
      command.includes('EDGE') ? operator.name : site,
      filled(command),
    )
    if (command.startsWith('team create')) values['TEAM'] = /team is (0x\w{40})/i.exec(stdout)?.[1] ?? ''
    const isIncomplete = 'old' in models[model] && needingEvents.test(command) && / missing/.test(stderr)
    const isRight = (code === 0 || (code === 2 && isIncomplete)) && stdout.includes(filled(shown))
    const failure = isRight ? undefined : stdout + stderr
    outcomes.set(command, { requests: (await world.countRequests(rpc)) - before, failure })
  }
  return outcomes
}
