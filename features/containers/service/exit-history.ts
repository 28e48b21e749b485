// The last exits of the services on this machine, with their causes. They outlast a restart of the edge.

import * as v from 'valibot'
import type { StateFile } from '../../../base/io/state-file.ts'
import type { Host } from '../../../services/host.ts'
import { type ServiceExit, serviceExit } from '../api.ts'

const kept = v.object({ name: v.string(), tenure: v.string(), exits: v.array(serviceExit) })
const savedFile = v.object({ version: v.literal(1), applications: v.array(kept) })
type Kept = v.InferOutput<typeof kept>

const exitsMax = 20
/** A service that keeps crashing must not push out the exits of the others. */
const ownExitsMax = 5

export class ExitHistory {
  readonly #host: Host
  readonly #applications = new Map<string, Kept>()
  #file!: StateFile<Kept>

  static async open(host: Host): Promise<ExitHistory> {
    const history = new ExitHistory(host)
    history.#file = await host.openStateFile('hosting/exits.json', {
      parse: json => (v.is(savedFile, json) ? (json.applications as Kept[]) : undefined),
      text: () => JSON.stringify({ version: 1, applications: [...history.#applications.values()] }),
    })
    for (const one of history.#file.restored) history.#applications.set(one.name, one)
    return history
  }

  private constructor(host: Host) {
    this.#host = host
  }

  /** The exit also goes into the log of the application. One that `isFound` after a restart may be known. */
  add(name: string, tenure: string, exit: Omit<ServiceExit, 'at'>, isFound = false): void {
    const last = this.of(name, tenure).findLast(({ service }) => service === exit.service)
    if (isFound && last?.what === exit.what) return
    const { date, sites } = this.#host
    const at = Math.floor(date())
    const all = [...this.of(name, tenure), { at, ...exit }]
    const dropped = all.filter(({ service }) => service === exit.service).slice(0, -ownExitsMax)
    const exits = all.filter(one => !dropped.includes(one)).slice(-exitsMax)
    this.#applications.set(name, { name, tenure, exits })
    this.#file.write()
    sites.logs.add(tenure, { at, level: 'event', text: `the service ${exit.service} ${exit.what}` })
  }

  of(name: string, tenure: string): readonly ServiceExit[] {
    const found = this.#applications.get(name)
    return found?.tenure === tenure ? found.exits : []
  }

  delete(name: string): void {
    if (this.#applications.delete(name)) this.#file.write()
  }
}
