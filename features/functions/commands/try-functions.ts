// Starts the functions of a folder once before they are published: an error in their code then shows at its author, and
// not at the first visitor. Prints what the start took, beside the limits of edges.

import { readFile } from 'node:fs/promises'
import { fromUtf8, sizeText } from '../../../base/bytes.ts'
import { Fault, isFault } from '../../../base/fault.ts'
import type { TriedFolder } from '../../../cli/function-trial.ts'
import { printNote, printWarning, type Terminal } from '../../../cli/terminal.ts'
import { durationText } from '../../../client/operations/duration-text.ts'
import { settingDefinitions } from '../../../config/all-settings.ts'
import { type FolderScan, scanFiles, scanFolder } from '../../../content/io/scan-folder.ts'
import {
  codeLimits,
  loadProgram,
  type Program,
  startCpuMs,
  withValues,
} from '../../../services/function-files/load-program.ts'
import { readLocalSecrets } from '../../../services/secrets/io/local-secrets.ts'
import type { SiteFiles } from '../../../services/site-files.ts'
import { textResponse } from '../service/binding-messages.ts'
import { type FunctionProcess, startProcess } from '../service/io/function-process.ts'
import { openSandboxIfPossible } from '../service/io/sandbox.ts'
import { stripTypes } from '../service/io/strip-types.ts'
import { blockingFactor } from '../service/pool-limits.ts'

const mib = 1024 * 1024
/** The runtime's report of an exception in code that has compiled and has found its imports. */
const thrownAtStart =
  /Uncaught (?!SyntaxError(?!.*JSON)|.*(No such module|Module not found|Disallowed operation))/
/** Ways to reach `env` outside a handler. */
const reachesEnv = /cloudflare:workers|node:process|\bprocess\.env\b/

/**
 * Does nothing for a folder without functions, and only reads the code without their runtime.
 * Faults: config/invalid, bytes/too-large, function/failed.
 */
export async function tryFunctions(
  { folder, secretFolders = [folder, '.'], skipTrial, isBrief, ...selection }: TriedFolder,
  terminal: Terminal,
  mayHaveSecrets: () => Promise<boolean>,
): Promise<void> {
  const { signal } = new AbortController()
  const program = await loadProgram(filesOf(await scanFolder(folder, selection)), stripTypes, '', signal)
  if (program === undefined) return
  const { secrets } = program.options
  if (secrets.length > 0)
    printNote(
      terminal,
      `the functions use the secrets ${secrets.join(', ')}. ` +
        'This command does not check that they are set: see inxt secret list\n',
    )
  const startedAt = performance.now()
  const running = await startWithSecrets(program, secretFolders, terminal, skipTrial ? Infinity : startCpuMs)
  if (isFault(running)) {
    if (!skipTrial && !(await mayHaveSecrets()))
      throw new Fault('function/failed', running.message, {
        hint:
          'Correct the error. If the code needs a secret to load, run `inxt secret set`, ' +
          'put a value into .dev.vars, or add --skip-trial.',
      })
    return printNote(
      terminal,
      `the functions do not load here, without the secrets of the site: ${running.message}\n`,
    )
  }
  if (running === undefined)
    return terminal.line('  The functions were not tested here. `inxt dev` installs their runtime.\n')
  const startMs = performance.now() - startedAt
  const usage = running.usage()
  running.end()
  await running.ended
  if (isBrief) return
  let codeBytes = 0
  for (const { length } of program.modules.values()) codeBytes += length
  const limit = (name: 'functions.processorMs' | 'functions.answerMs' | 'functions.memoryBytesMax'): number =>
    settingDefinitions[name].default
  terminal.table(
    ['functions', 'here', 'limit at edges'],
    [
      ['start', durationText(startMs), ''],
      ['CPU time at startup', durationText(usage?.cpuMs ?? 0), `${durationText(startCpuMs)} or more`],
      ['code', sizeText(codeBytes), sizeText(codeLimits.bytesMax)],
      [
        'CPU time per request',
        '',
        `${durationText(blockingFactor * limit('functions.processorMs'))} or more`,
      ],
      ['time until a response begins', '', durationText(limit('functions.answerMs'))],
      ['memory', '', `${limit('functions.memoryBytesMax') / mib} MB or more`],
    ],
  )
  terminal.line()
}

/** Returns why the functions of a folder cannot load, as far as that shows without running them. */
export async function findSyntaxError(folder: string): Promise<string | undefined> {
  const { signal } = new AbortController()
  try {
    const program = await loadProgram(filesOf(await scanFiles(folder)), stripTypes, '', signal)
    const scripts = [...(program?.modules ?? [])].filter(([path]) => /\.m?js$/.test(path))
    if (scripts.length > 0)
      await stripTypes(new Map(scripts.map(([path, code]) => [path, fromUtf8(code) ?? ''])))
    return undefined
  } catch (error) {
    if (!isFault(error)) throw error
    return error.message
  }
}

/** Returns the fault of a start that a missing secret could explain, and throws any other. */
async function startWithSecrets(
  program: Program,
  folders: readonly string[],
  terminal: Terminal,
  cpuMs: number,
): Promise<FunctionProcess | Fault | undefined> {
  const ifSecretMayLack = (error: unknown): Fault => {
    if (!isFault(error, 'function/failed') || !thrownAtStart.test(error.message)) throw error
    if (![...program.modules.values()].some(code => reachesEnv.test(new TextDecoder().decode(code))))
      throw error
    return error
  }
  const plain = await start(program, cpuMs).catch(ifSecretMayLack)
  if (!isFault(plain)) return plain
  const secrets = await readLocalSecrets(folders, printWarning)
  if (Object.keys(secrets.values).length === 0) return plain
  const optional = { ...program, options: { ...program.options, secrets: [] } }
  const running = await start(withValues(optional, { label: '', secrets }), cpuMs).catch(ifSecretMayLack)
  if (!isFault(running))
    printNote(
      terminal,
      'the functions need secrets to load, and local ones are not published: see inxt secret --help\n',
    )
  return running
}

async function start(program: Program, cpuMs: number): Promise<FunctionProcess | undefined> {
  const none = async () => textResponse(503)
  try {
    return await startProcess({
      program,
      sandbox: await openSandboxIfPossible(),
      startCpuMs: cpuMs,
      heapMb: settingDefinitions['functions.memoryBytesMax'].default / mib,
      bindings: { kv: none, cache: none, assets: none, internet: none },
      onLog() {},
      onBug() {},
    })
  } catch (error) {
    if (isFault(error, 'function/unavailable')) return undefined
    throw error
  }
}

function filesOf({ files }: FolderScan): SiteFiles {
  return {
    async read(_root, path, { bytesMax, filesMax }) {
      const found = new Map<string, Uint8Array>()
      let bytes = 0
      for (const [name, file] of files) {
        if (name !== path && !name.startsWith(`${path}/`)) continue
        bytes += file.sizeBytes
        if (bytes > bytesMax || found.size >= filesMax)
          throw new Fault('bytes/too-large', `${path} has more than ${filesMax} files or ${bytesMax} bytes`)
        found.set(name, file.content ?? (await readFile(file.source)))
      }
      return found
    },
  }
}
