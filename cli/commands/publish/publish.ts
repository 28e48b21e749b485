// `inxt publish`: publishes a folder and prints the result, or one JSON object for scripts.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { IncrementalQuestion } from '../../../client/gate/leftover-files.ts'
import { findEdges } from '../../../client/io/find-network.ts'
import { openToRead } from '../../../client/network/open-to-read.ts'
import { chosenEnvironment } from '../../../client/project/read-project.ts'
import { type PreparedSite, requireClearChoice } from '../../../client/publish/prepared-site.ts'
import { optionsFile } from '../../../edge/sites/function-routes.ts'
import { readName } from '../../../registry-contract/io/read-name.ts'
import { startProgress } from '../../brief-progress.ts'
import type { Trial } from '../../function-trial.ts'
import { PendingBuild } from '../../pending-build.ts'
import { noticeTerminal, printNote } from '../../terminal.ts'
import { recordAnswer } from './incremental-answer.ts'
import { sessionOptions } from './publication-options.ts'
import { withTarget } from './publish-target.ts'
import { PublishCommand } from './run-publication.ts'
import { isImport, type PublishOptions, siteOf } from './site-to-publish.ts'
import { refuseSwapped } from './swapped-arguments.ts'

const shortRunMs = 500

export async function publish(
  typedFolder: string | undefined,
  typedName: string | undefined,
  typedOptions: PublishOptions,
): Promise<void> {
  if (!isImport(typedFolder)) refuseSwapped(typedFolder, typedName)
  const env = chosenEnvironment(typedOptions.env)
  const options = await withTarget(typedName, { ...typedOptions, ...(env && { env }) })
  await using build = new PendingBuild()
  try {
    await buildAndPublish(typedFolder, typedName, options, build)
  } catch (error) {
    if (!(error instanceof IncrementalQuestion)) throw error
    await build.settle(options.dryRun ? 'undo' : 'merge')
    await recordAnswer(error, options)
    await buildAndPublish(typedFolder, typedName, options, build)
  }
}

async function buildAndPublish(
  typedFolder: string | undefined,
  typedName: string | undefined,
  options: PublishOptions,
  build: PendingBuild,
): Promise<void> {
  const startedAt = performance.now()
  const { encrypt, notes, builtFor, first, ...site } = await siteOf(typedFolder, typedName, options, build)
  if (encrypt && !options.encrypt && options.makePublic)
    throw new Fault('input/invalid', '--make-public conflicts with "encrypt" in inxt.json')
  requireClearChoice({ ...options, encrypt })
  const { hidden, include, newKey, publicCode, readerPassphraseFile } = options
  const network = await findEdges(options)
  setTimeout(stopYoungGenerationGrowth, shortRunMs).unref()
  const verbose = options.verbose || options.dryRun
  using terminal = startProgress(`Publishing ${site.name}`, { ...options, verbose })
  for (const note of notes) printNote(noticeTerminal(options), note)
  await using stack = new AsyncDisposableStack()
  const imported = isImport(typedFolder)
    ? await (await import('../../../client/publish/import-site.ts')).importFromIpfs(
        site.folder,
        options,
        network,
        terminal,
        stack,
      )
    : undefined
  const request = {
    imported,
    ...sessionOptions(options, network, terminal),
    ...site,
    hidden,
    include,
    newKey,
    publicCode,
    encrypt,
    readerPassphraseFile,
    builtFor,
    leftovers: build.leftovers,
    skipsMigrations: Boolean(options.print),
    // Saved at once, so that a run after an interruption does not find its own name taken.
    onRegistered: async () => first?.remember(),
    onNote: (note: string) => printNote(noticeTerminal(options), note),
  }
  const generated = 'generated' in site ? site.generated : undefined
  const hasFunctions = generated?.has(optionsFile) || existsSync(join(site.folder, optionsFile))
  if (hasFunctions && !encrypt) {
    const { tryFunctions }: Trial = await import('../../../features/runtime.ts')
    await tryFunctions?.({ ...request, isBrief: !verbose }, terminal, () => mayHaveSecrets(request))
  }
  await new PublishCommand(request, options, terminal).run(startedAt)
  if (!options.dryRun) await build.settle('keep')
  await first?.remember()
}

/**
 * V8 would double the space for new objects up to 32 MB, and fill it: 100 MB more for 20,000 files. Call it after the
 * start, because V8 rejects all cached code once a flag has changed.
 */
function stopYoungGenerationGrowth(): void {
  process.getBuiltinModule('node:v8').setFlagsFromString('--semi-space-growth-factor=1')
}

async function mayHaveSecrets(site: PreparedSite): Promise<boolean> {
  await using chain = await openToRead(site.network)
  const { contenthash, expiresAt } = await readName(chain.reader, chain.addresses, site.name)
  if (contenthash !== '0x') return true
  if (expiresAt === 0) return false
  const { listSecrets } = await import('../../../client/secrets/site-secrets.ts')
  // An API token may lack the right to list them.
  const secrets = await listSecrets({ ...site, site: site.name }).catch(withoutFault)
  return secrets === undefined || secrets.length > 0
}
