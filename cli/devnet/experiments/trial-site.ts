// The sites that experiments publish, so that they change none of the user's.

import { randomBytes } from 'node:crypto'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createKeyedMutex } from '../../../base/concurrency/keyed-mutex.ts'
import { createSteps } from '../../../client/operations/progress.ts'
import { importSite } from '../../../client/publish/hash-folder.ts'
import { publishFolder } from '../../../client/publish/publish.ts'
import { formatCid } from '../../../content/dag/cid.ts'
import { stalledMs } from '../edges.ts'
import type { EdgeView } from '../observe.ts'
import type { Trial } from './trial.ts'

export interface TrialVersion {
  readonly label: string
  /** Edges that the publisher contacts. The first receives the upload. */
  readonly through: readonly EdgeView[]
  readonly copies: number
  /** Versions are generated until one has a wanted CID. */
  isWanted?(root: string): boolean
}

/** More than a block, because a file of one block would arrive with its path, and count as a hit. */
const fileBytes = 300_000

/** Transactions of one wallet have consecutive numbers. */
const inTurn = createKeyedMutex()

/** Publishes a version with a file of random bytes, at a path that no other version has. Faults of a publication. */
export async function publishVersion(trial: Trial, { label, through, copies, isWanted }: TrialVersion) {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'inxt-experiment-'))
  const { network } = trial.devnet
  const edges = through.flatMap(({ number }) => network.edges.filter(edge => edge.number === number))
  const request = { folder: folder.path, name: label, hidden: false, flaws: [], deadlineMs: stalledMs }
  const path = `/${randomBytes(6).toString('hex')}.bin`
  const page = `<!doctype html>\n<title>Experiment</title>\n<p>Published at ${new Date().toISOString()}</p>\n`
  await writeFile(join(folder.path, 'index.html'), page)
  for (;;) {
    trial.signal.throwIfAborted()
    const bytes = randomBytes(fileBytes)
    await writeFile(join(folder.path, path), bytes)
    const imported = await importSite(folder.path, request, createSteps(undefined))
    if (isWanted?.(formatCid(imported.root)) === false) continue
    const { holders } = await inTurn('', () =>
      publishFolder({ ...request, imported, copies, network: { ...network, edges } }),
    )
    return { host: `${label}.${network.suffix}`, path, bytes, holders }
  }
}
