// Compiles the contracts and caches the result under a hash of all inputs.
//
// The settings are fixed, so that the same sources give the same bytes everywhere: an optimizer for a million runs
// (the contracts are called for years and deployed once), the EVM of the Cancun fork, which every current chain has,
// and no metadata hash, which would change with every comment. The first start of a devnet waits for the compiler, so
// two compilers run in parallel, one on each core, and solc's viaIR pipeline, which takes three times as long, is not
// used.

import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { readdir, readFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join, posix } from 'node:path'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { Fault, withoutFault } from '../../../base/fault.ts'
import { readJson, writeWhole } from '../../../base/io/file.ts'
import { contractNames } from '../../deployment/contract-addresses.ts'

export interface Artifact {
  readonly abi: readonly Record<string, unknown>[]
  /** Creation code without constructor arguments, in hexadecimal with 0x. */
  readonly bytecode: string
}

/** The shop is no part of a deployment. The last two are deployed on the built-in chain only. */
const compiledNames = [...contractNames, 'TokenShop', 'LastingNameRegistry', 'Members'] as const
type CompiledName = (typeof compiledNames)[number]

export type Artifacts = Readonly<Record<CompiledName, Artifact>>

/** One compilation in node_modules serves the tests, devnets and deployments of this checkout. */
export const artifactsCache = fileURLToPath(
  new URL('../../../node_modules/.cache/inxt/contracts', import.meta.url),
)

/** Written by deploy/build.ts; does not exist in a checkout. */
const builtArtifacts = fileURLToPath(new URL('../../artifacts.json', import.meta.url))
const contractsFolder = fileURLToPath(new URL('../../contracts', import.meta.url))
const compilerScript = fileURLToPath(new URL('soljson.ts', import.meta.url))

/** Compiling takes 4 s on 2 cores; a busy machine takes longer. */
const deadlineMs = 900_000

const settings = {
  optimizer: { enabled: true, runs: 1_000_000 },
  evmVersion: 'cancun',
  metadata: { bytecodeHash: 'none', appendCBOR: false },
}

/** Two groups that take about equally long to compile. */
const shares: readonly (readonly CompiledName[])[] = [
  [
    'NameRegistry',
    'NameRegistrar',
    'SlashPolicy',
    'Treasury',
    'EdgePayments',
    'LastingNameRegistry',
    'TeamRegistry',
    'TokenShop',
  ],
  ['TokenSale', 'EdgeRegistry', 'InxtToken', 'NameResolver', 'DomainClaims', 'PaymentAccounts', 'Members'],
]

interface Output {
  errors?: { severity: string; formattedMessage: string }[]
  contracts?: Record<string, Record<string, { abi: Artifact['abi']; evm: { bytecode: { object: string } } }>>
}

type Sources = Record<string, { content: string }>

/** `from "./Labels.sol"` or `from "@openzeppelin/…"`: the only forms of import in our sources and in OpenZeppelin's. */
const importPattern = /^import\s[^;]*?"([^"]+)";/gm

/** The name of the source that `importer` imports as `path`: from its own folder or from a package. */
function importedName(importer: string, path: string): string {
  return path.startsWith('.') ? posix.join(posix.dirname(importer), path) : path
}

/** Our sources by file name, and all their imports by import path. */
async function readSources(): Promise<Sources> {
  const resolve = createRequire(import.meta.url).resolve
  const own = (await readdir(contractsFolder)).filter(file => file.endsWith('.sol')).sort()
  const sources: Sources = {}
  for (const waiting = [...own]; waiting.length > 0;) {
    const name = waiting.shift()!
    if (Object.hasOwn(sources, name)) continue
    const file = own.includes(name) ? join(contractsFolder, name) : resolve(name)
    const content = await readFile(file, 'utf8')
    sources[name] = { content }
    waiting.push(...[...content.matchAll(importPattern)].map(match => importedName(name, match[1]!)))
  }
  return sources
}

export async function runCompiler(input: string): Promise<Output> {
  const signal = AbortSignal.timeout(deadlineMs)
  const child = spawn(process.execPath, [compilerScript], { stdio: ['pipe', 'pipe', 'ignore'], signal })
  const failed = new Promise<never>((_, reject) => {
    child.once('error', cause =>
      reject(new Fault('tool/missing', 'The Solidity compiler did not run.', { cause })),
    )
  })
  child.stdin.on('error', () => {}) // a compiler that died early is reported by what it answered
  child.stdin.end(input)
  const answer = await Promise.race([text(child.stdout), failed])
  try {
    return JSON.parse(answer) as Output
  } catch (cause) {
    const hint = 'Run `npm install` again: the package solc is damaged or missing.'
    throw new Fault('tool/missing', 'The Solidity compiler gave no answer.', { cause, hint })
  }
}

function artifactsOf(outputs: readonly Output[]): Artifacts {
  const errors = outputs.flatMap(({ errors = [] }) => errors).filter(error => error.severity === 'error')
  if (errors.length > 0) throw new Error(errors.map(error => error.formattedMessage).join('\n'))
  const entries = compiledNames.map((name): [CompiledName, Artifact] => {
    const { abi, evm } = outputs.find(({ contracts }) => contracts?.[`${name}.sol`]?.[name])!.contracts![
      `${name}.sol`
    ]![name]!
    return [name, { abi, bytecode: `0x${evm.bytecode.object}` }]
  })
  return Object.fromEntries(entries) as Record<CompiledName, Artifact>
}

/** Checks that artifacts from the cache are complete. */
export function isArtifacts(value: unknown): value is Artifacts {
  const artifacts = value as Partial<Artifacts> | null | undefined
  return compiledNames.every(name => {
    const one = artifacts?.[name]
    return Array.isArray(one?.abi) && /^0x[0-9a-f]+$/.test(String(one?.bytecode))
  })
}

/**
 * All contracts: from the installed package if it has them, otherwise from the cache or the compiler. A source that
 * does not compile is a bug, so an Error.
 */
export async function compileContracts(cacheFolder = artifactsCache): Promise<Artifacts> {
  const built = await readJson(builtArtifacts).catch(() => undefined)
  if (isArtifacts(built)) return built
  const sources = await readSources()
  const { version } = createRequire(import.meta.url)('solc/package.json') as { version: string }
  const inputs = shares.map(names => {
    const selected = names.map(name => [`${name}.sol`, { [name]: ['abi', 'evm.bytecode.object'] }])
    const outputSelection = Object.fromEntries(selected)
    return JSON.stringify({ language: 'Solidity', sources, settings: { ...settings, outputSelection } })
  })
  const hash = createHash('sha256').update(version)
  for (const input of inputs) hash.update('\0').update(input)
  const file = join(cacheFolder, `contracts-${hash.digest('hex').slice(0, 16)}.json`)
  const kept = await readJson(file).catch(() => undefined)
  if (isArtifacts(kept)) return kept

  const artifacts = artifactsOf(await Promise.all(inputs.map(runCompiler)))
  // If the folder cannot be written, the next start compiles again.
  await writeWhole(file, JSON.stringify(artifacts)).catch(withoutFault)
  return artifacts
}
