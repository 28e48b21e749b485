// The edge that the browser visits, alone in a private network or with two distant holders.

import assert from 'node:assert/strict'
import { randomBytes } from 'node:crypto'
import { join } from 'node:path'
import { type EdgeStatus, edgeApi } from '../../base/api/edge.ts'
import { callEdge } from '../../base/io/edge-client.ts'
import { edgeSecretFile, offerSecret } from '../../base/io/local-secret.ts'
import { rendezvous } from '../../base/rendezvous-hash.ts'
import { chunkBytes } from '../../content/dag/build-dag.ts'
import { formatCid } from '../../content/dag/cid.ts'
import { buildFixture } from '../../content/dag/testing-dags.ts'
import type { Published } from '../../test/e2e/edge-view.ts'
import {
  invitationFor,
  type Launch,
  resumePrivateEdge,
  runInxt,
  startPrivateEdge,
} from '../../test/harness/launcher.ts'
import { outputOf, type Started, stopProcess, until } from '../../test/harness/processes.ts'
import { loadPage } from '../../test/harness/visitor.ts'
import { holderNames, hostOf, labelOf, type MachineName, machineOf, type Setup, suffix } from './machines.ts'
import { compressedTexts, type Files, pathOf, writeFiles } from './sites.ts'

const deadlineMs = 120_000

export class VisitedEdge {
  readonly name: 'inxt' | 'baseline'
  /** Folder of the certificate authority, which the first HTTPS request creates. */
  readonly authority: string
  readonly #setup: Setup
  readonly #program: string
  /** The first one is the sequencer. The publisher's commands run on its machine. */
  readonly #members: readonly MachineName[]
  #process!: Started

  constructor(setup: Setup, name: VisitedEdge['name'], checkout: string, hasHolders = false) {
    this.name = name
    this.authority = join(setup.folder, name, 'authority')
    this.#setup = setup
    this.#program = join(checkout, 'cli', 'inxt.mjs')
    this.#members = hasHolders ? [...holderNames, name] : [name]
  }

  async start(): Promise<void> {
    const [first, ...others] = this.#members
    const founder = await this.#startMember(first!, `network create --domain ${suffix} --authority local`)
    for (const other of others)
      await this.#startMember(other, `edge join ${await invitationFor('edge', founder)}`)
    await this.#command('network', 'join', await invitationFor('publisher', founder))
  }

  /** Resolves as soon as the new process reports that it serves. */
  async restart(): Promise<void> {
    const { folder, stack } = this.#setup
    await stopProcess(this.#process.child)
    this.#process = stack.use(await resumePrivateEdge(join(folder, this.name), this.#launchOn(this.name)))
  }

  /** Publishes a site, and waits until the edge stores it. */
  async add(site: string, files: Files): Promise<void> {
    const { root } = await this.#publish(site, files)
    await until(`the edge stores ${site}`, deadlineMs, async () => {
      for (const file of Object.keys(files)) await this.#request(site, pathOf(file))
      return (await this.stores(root)) || undefined
    })
  }

  /** Waits for the compression in the background, until each text is within one packet of the peers' size. */
  async compress(site: string, files: Files): Promise<void> {
    for (const { file, bytes } of compressedTexts(files))
      await until(`the edge has compressed ${file}`, deadlineMs, async () => {
        const { status, body } = await this.#request(site, pathOf(file))
        return (status === 200 && body.length < bytes.length + 1400) || undefined
      })
  }

  /** Publishes a new site that is assigned to the holders only. */
  async addElsewhere(create: () => Files): Promise<{ site: string; files: Files; root: string }> {
    const peers = await Promise.all(
      [this.name, ...holderNames].map(async name => (await this.#status(name)).peer),
    )
    let files: Files
    let root: string
    do {
      files = create()
      root = formatCid((await buildFixture(files, chunkBytes)).root)
    } while (rendezvous(root, peers, holderNames.length).includes(peers[0]!))
    const site = `cold${randomBytes(4).toString('hex')}`
    const published = await this.#publish(site, files)
    assert.equal(published.root, root)
    assert.notEqual(published.uploadedTo, this.#setup.bed.address(machineOf(this.name)))
    return { site, files, root }
  }

  async stores(root: string): Promise<boolean> {
    return (await this.#status(this.name)).content.holds.includes(root)
  }

  #request(site: string, path: string) {
    return loadPage({
      address: this.#setup.bed.address(machineOf(this.name)),
      host: hostOf(site, this.name),
      path,
      headers: { 'accept-encoding': 'gzip, deflate, br, zstd' },
      scheme: 'https',
      rejectUnauthorized: false,
    })
  }

  async #publish(site: string, files: Files): Promise<Published> {
    const folder = join(this.#setup.folder, 'sites', site)
    writeFiles(folder, files)
    return JSON.parse(await this.#command('publish', folder, labelOf(site, this.name), '--json'))
  }

  #status(member: MachineName): Promise<EdgeStatus> {
    const endpoint = { address: this.#setup.bed.address(machineOf(member)), httpPort: 80 }
    offerSecret({ ...endpoint, files: [join(this.#setup.folder, member, edgeSecretFile)] })
    return callEdge(endpoint, edgeApi.status, { timeoutMs: deadlineMs })
  }

  async #startMember(member: MachineName, command: string): Promise<Started> {
    const { bed, folder, stack } = this.#setup
    const started = await startPrivateEdge(command, {
      ...this.#launchOn(member),
      address: bed.address(machineOf(member)),
      data: join(folder, member),
      set: [`domains.roots=${bed.hub}`, 'edge.shutdownDelayMs=0', `content.replicas=${holderNames.length}`],
    })
    if (member === this.name) this.#process = started
    return stack.use(started)
  }

  async #command(...args: string[]): Promise<string> {
    const home = join(this.#setup.folder, `publisher-${this.name}`)
    return outputOf(await runInxt(args, { ...this.#launchOn(this.#members[0]!), home }))
  }

  #launchOn(member: MachineName): Launch {
    const { bed, folder } = this.#setup
    const home = join(folder, `home-${member}`)
    return { program: this.#program, cwd: folder, home, inside: bed.inside(machineOf(member)) }
  }
}
