// What the events of the table share: a lab with one site, its visitors, its publisher and a client of its values.

import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { createClient } from '@redis/client'
import type { ProblemKind } from '../../../base/api/edge.ts'
import { delay } from '../../../base/io/clock.ts'
import { until } from '../../harness/processes.ts'
import { Lab, type Outcome, type Preset } from './lab.ts'
import { request, SteadyVisitors, siteFiles } from './steady-visitors.ts'

export const site = 'steady'
export const host = `${site}.inxt`
export const deadlineMs = 120_000

export interface TrialOptions {
  readonly preset: Preset
  readonly readers: number
  /** Multiplier for the duration of faults. */
  readonly timeShare: number
}

export class Trial {
  readonly lab: Lab
  readonly readers: SteadyVisitors
  readonly #timeShare: number
  /** One Redis URL per edge, each with its own password. */
  readonly urls: readonly string[]
  #version = 0
  #writes = 0

  private constructor(lab: Lab, urls: readonly string[], { readers, timeShare }: TrialOptions) {
    this.lab = lab
    this.readers = new SteadyVisitors(lab, host, readers)
    this.urls = urls
    this.#timeShare = timeShare
  }

  static async open(options: TrialOptions, stack: AsyncDisposableStack): Promise<Trial> {
    const lab = await Lab.open(options.preset, stack)
    succeeds(await publishFiles(lab, site, siteFiles(0)))
    succeeds(await lab.inxt(['trust', site, '--edges', 'all']))
    const { urls } = JSON.parse(succeeds(await lab.inxt(['redis', site, '--json'])))
    const trial = new Trial(lab, urls, options)
    stack.use(trial.readers)
    return trial
  }

  /** Lets the visitors meet the present state. */
  last(seconds: number): Promise<void> {
    return delay(1000 * seconds * this.#timeShare)
  }

  /** Publishes the next version of the site, from the hub or from a machine. */
  async publish(words: readonly string[] = [], machine?: number): Promise<Outcome> {
    const version = ++this.#version
    const outcome = await publishFiles(this.lab, site, siteFiles(version), words, machine)
    // An edge that the publisher does not reach reads the chain a moment later.
    if (outcome.code === 0 && machine === undefined) this.readers.newest = version
    return outcome
  }

  async untilStored(machines: readonly number[]): Promise<void> {
    await until(`edges ${machines} serve and store the newest version`, deadlineMs, async () => {
      for (const machine of machines) {
        const answer = await request(this.lab.bed.address(machine), host, '/')
        assert.equal(answer?.status, 200)
        const receipt = await request(
          this.lab.bed.address(machine),
          this.lab.bed.address(machine),
          `/inxt/receipts/${site}`,
        )
        assert.ok(JSON.parse(receipt!.body).storesAll)
      }
      return true
    })
  }

  /** Waits until the status, the log, the metrics and `inxt doctor` of an edge name a problem. */
  async untilNamed(
    machine: number,
    kind: ProblemKind,
    cause: RegExp,
    metric = 'inxt_problem',
  ): Promise<void> {
    await until(`edge ${machine} reports its ${kind}`, deadlineMs, async () =>
      (await this.lab.status(machine)).problems?.find(problem => problem.kind === kind),
    )
    assert.match(await this.lab.admin(machine, '/status'), cause)
    assert.match(await this.lab.log(machine), cause)
    assert.ok((await this.lab.admin(machine, '/metrics')).includes(`${metric}{kind="${kind}"} 1`))
    assert.match((await this.lab.doctor(machine)).text, cause)
  }

  /** Sends one command of the Redis protocol to an edge. */
  async redis(machine: number, ...words: string[]): Promise<unknown> {
    const url = this.urls.find(url => new URL(url).hostname === this.lab.bed.address(machine))!
    const client = createClient({ url, socket: { reconnectStrategy: false } }).on('error', () => {})
    try {
      return await (await client.connect()).sendCommand(words)
    } finally {
      if (client.isOpen) client.destroy()
    }
  }

  /** Overwrites ten keys at an edge, and returns their new value. */
  async write(machine: number): Promise<string> {
    const value = `${++this.#writes}`.padEnd(8000, '.')
    // The store refuses while it elects a leader.
    for (const key of keys)
      await until(`edge ${machine} writes`, deadlineMs, () => this.redis(machine, 'SET', key, value))
    return value
  }

  /** Returns the edge that leads the store: it runs the engine, which is a second child beside the edge's shell. */
  leader(): Promise<number> {
    return until('one edge runs an engine', deadlineMs, async () => {
      const childrenOf = (pid: number): string => readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8')
      const leaders = this.lab.running().filter(machine => /\d \d/.test(childrenOf(this.lab.pidOf(machine))))
      return leaders.length === 1 ? leaders[0] : undefined
    })
  }

  async untilRead(machines: readonly number[], value: string): Promise<void> {
    await until(`edges ${machines} read the last values`, deadlineMs, async () => {
      for (const machine of machines) {
        const values = (await this.redis(machine, 'MGET', ...keys)) as (string | null)[]
        if (values.some(one => one !== value))
          throw new Error(
            `edge ${machine} has ${values.map(one => one?.slice(0, 3))} instead of ${value.slice(0, 3)}`,
          )
      }
      return true
    })
  }
}

const keys = Array.from({ length: 10 }, (_, i) => `key${i}`)

export function succeeds({ code, text }: Outcome): string {
  assert.equal(code, 0, text)
  return text
}

export async function publishFiles(
  lab: Lab,
  name: string,
  files: Readonly<Record<string, string>>,
  words: readonly string[] = [],
  machine?: number,
): Promise<Outcome> {
  const folder = lab.file(`site-${name}`)
  await mkdir(folder, { recursive: true })
  for (const [file, text] of Object.entries(files)) await writeFile(join(folder, file), text)
  return lab.inxt(['publish', folder, name, '--yes', ...words], machine)
}
