// People deploy an application with a volume, and visitors write to it. Rule 1 checks that no confirmed note is lost.

import { pageText } from '../harness/visitor.ts'
import type { Outcome } from './commands.ts'
import { requireRefusal } from './damaged-copies.ts'
import { type Fact, type Result, Violation } from './model.ts'
import { impossible, type Soak, type Steps } from './soak.ts'
import { hostOf } from './team.ts'

const name = 'notes'
const versionFact = `the version of ${name}`
const notesAtOnce = 3
/** During a fault, the application's machine may be down, or still be taking it over. */
const machineTrouble = ['app/failed', 'publish/timeout', 'net/unreachable'] as const

export const firstApplicationActions = [
  'deploy the application',
  'write notes',
  'import a cut volume',
  'update the application',
  'restart the application',
  'stop and start the application',
]

export const applicationActions: Steps = {
  'deploy the application': {
    weight: 1,
    run: async soak => (soak.team.facts.has(versionFact) ? impossible : soak.insist(() => deploy(soak))),
  },
  'update the application': whenDeployed(3, async soak => {
    // A version that a fault has interrupted may stay failed until the next one.
    if ((await deploy(soak)).result !== 'confirmed')
      soak.later(async () => void (await soak.insist(() => deploy(soak))), 'application')
  }),
  'restart the application': whenDeployed(2, soak => command(soak, `restart ${name}`)),
  'stop and start the application': whenDeployed(2, async soak => {
    const { result } = await command(soak, `stop ${name}`)
    if (result === 'confirmed' && soak.isBetweenFaults && (await load(soak, 'version')).startsWith('v'))
      soak.report(new Violation(1, `${name} answers although it was stopped`))
    const start = () => command(soak, `start ${name}`)
    if ((await start()).result !== 'confirmed') soak.later(async () => void (await soak.insist(start)))
  }),
  'import a cut volume': whenDeployed(2, async soak => {
    if (!soak.isBetweenFaults || !soak.troubles.isCalm) return impossible
    await soak.insist(() => command(soak, `volume export ${name} notes notes.tar`))
    // Only the edge can check a pipe. The first block is the header of the folder.
    const home = `XDG_CONFIG_HOME=~/${soak.pick(soak.team.administrators)!.name}`
    const line = `head -c 512 notes.tar | ${home} inxt app volume import ${name} notes /dev/stdin --yes`
    return requireRefusal(soak, soak.network.laptop, line, /the archive is truncated/)
  }),
  'write notes': whenDeployed(14, async soak => {
    await Promise.all(Array.from({ length: notesAtOnce }, () => writeNote(soak)))
  }),
}

function whenDeployed(weight: number, run: (soak: Soak) => Promise<unknown>): Steps[string] {
  return { weight, run: async soak => (soak.team.facts.has(versionFact) ? run(soak) : impossible) }
}

/** Asks the edge at `address`, or any edge without a fault. */
async function load(soak: Soak, path: string, address?: string): Promise<string> {
  const at = address ?? (soak.pick(soak.spared) ?? soak.network.edges[0]!).address
  const page = await soak.browser.load(at, hostOf({ name }), `/cgi-bin/${path}`)
  return page.status === 200 ? `${page.body}` : pageText(page)
}

function factOf(soak: Soak, title: string, path: string): Fact {
  return soak.team.fact(title, address => load(soak, path, address))
}

function command(soak: Soak, words: string, variables = ''): Promise<Outcome> {
  const home = `XDG_CONFIG_HOME=~/${soak.pick(soak.team.administrators)!.name}`
  const line = `${variables}${home} inxt app ${words} --json`
  const isExcused = !soak.isBetweenFaults || !soak.troubles.isCalm
  return soak.shell(soak.network.laptop, line, isExcused ? machineTrouble : undefined)
}

function deploy(soak: Soak): Promise<Outcome> {
  const version = soak.unique('v')
  const words = `deploy /usr/local/soak/${name}/compose.yaml ${name} --timeout 60`
  return factOf(soak, versionFact, 'version').change(version, () =>
    command(soak, words, `VERSION=${version} `),
  )
}

/** Writes a note as a separate fact, so that none may be lost. */
function writeNote(soak: Soak): Promise<unknown> {
  const note = soak.unique('note')
  return factOf(soak, `the ${note} of ${name}`, `get?${note}`).change('stored', async () => {
    const answer = await load(soak, `put?${note}`).catch(({ message }: Error) => message)
    const result: Result = answer === 'stored' ? 'confirmed' : 'unknown'
    soak.log(`  visitor: ${note} → ${result === 'confirmed' ? result : answer}`)
    soak.count(`notes ${result}`)
    if (result !== 'confirmed' && soak.isBetweenFaults && soak.troubles.isCalm)
      soak.report(new Violation(2, `${note} is not taken although nothing is wrong: ${answer}`))
    return { result }
  })
}
