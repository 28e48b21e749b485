// Recognises the configuration of AdGuard Home or an export of Pi-hole by its content, and converts it.

import { posix } from 'node:path'
import { parse as parseToml, TomlError } from 'smol-toml'
import { parse as parseYaml } from 'yaml'
import { fileText, sizeText } from '../../../base/bytes.ts'
import { Fault } from '../../../base/fault.ts'
import { fileLimits, readWholeFile } from '../../../base/io/file.ts'
import { convertAdguardHome, isAdguardHome } from '../adguard-home.ts'
import type { Converted } from '../conversion.ts'
import { convertPiHole5 } from '../pi-hole-5.ts'
import { convertPiHole6 } from '../pi-hole-6.ts'
import { archiveBytesMax, readArchive } from './read-archive.ts'

const filesHint =
  'Name AdGuardHome.yaml, which is usually in /opt/AdGuardHome, or the archive that Pi-hole exports under ' +
  'Settings > Teleporter.'

/** Returns the settings of `file` as those of our resolver. Faults: config/unreadable, config/invalid. */
export async function readExport(file: string): Promise<Converted> {
  const bytes = await readWholeFile(file, archiveBytesMax)
  const converted = await convert(bytes, file)
  if (converted !== undefined) return converted
  throw new Fault('config/invalid', `${file} has no settings of AdGuard Home or Pi-hole`, { hint: filesHint })
}

async function convert(bytes: Buffer, file: string): Promise<Converted | undefined> {
  const files = await readArchive(bytes, file)
  if (files !== undefined) return convertArchive(files, file)
  const text = textOf(bytes, file)
  if (/^[ \t]*\[dns[\].]/m.test(text)) return convertPiHole6(tomlIn(text, file), undefined, new Map())
  if (!/\b(dns|coredns|filters|user_rules|schema_version)["']?[ \t]*:/.test(text)) return undefined
  const content = yamlIn(text, file)
  return isAdguardHome(content) ? convertAdguardHome(content) : undefined
}

/** Files are found by their names, because people unpack an archive and pack its folder again. */
async function convertArchive(files: Map<string, Buffer>, file: string): Promise<Converted | undefined> {
  const texts = new Map<string, string>()
  let gravity: Buffer | undefined
  for (const [path, bytes] of files) {
    const name = /(?:^|\/)(dnsmasq\.d\/[^/]+)$/.exec(path)?.[1] ?? posix.basename(path)
    if (name === 'gravity.db') gravity = bytes
    else texts.set(name, name.endsWith('.db') ? '' : textOf(bytes, `${file}: ${name}`))
  }
  const toml = texts.get('pihole.toml')
  if (toml === undefined && gravity === undefined)
    return texts.has('setupVars.conf') || texts.has('adlist.json') ? convertPiHole5(texts, file) : undefined
  const { readGravity } = await import('./read-gravity.ts')
  const tables = gravity && (await readGravity(gravity, `${file}: gravity.db`))
  return convertPiHole6(toml === undefined ? undefined : tomlIn(toml, `${file}: pihole.toml`), tables, texts)
}

function textOf(bytes: Buffer, place: string): string {
  if (bytes.length <= fileLimits.json) return fileText(bytes).replace(/\r\n?/g, '\n')
  throw new Fault('config/unreadable', `${place} is larger than ${sizeText(fileLimits.json)}`, {
    hint: filesHint,
  })
}

function yamlIn(text: string, place: string): unknown {
  try {
    return parseYaml(text, { merge: true, logLevel: 'error' })
  } catch (error) {
    const { linePos } = error as { linePos?: readonly { line: number }[] }
    throw syntaxFault(place, 'YAML', linePos?.[0]?.line)
  }
}

function tomlIn(text: string, place: string): unknown {
  try {
    return parseToml(text, { integersAsBigInt: 'asNeeded' })
  } catch (error) {
    throw syntaxFault(place, 'TOML', error instanceof TomlError ? error.line : undefined)
  }
}

/** The messages of the parsers quote the file, which has passwords and keys. */
function syntaxFault(place: string, format: string, line: number | undefined): Fault {
  const where = line === undefined ? '' : ` in line ${line}`
  return new Fault('config/invalid', `${place} is not valid ${format}${where}`, {
    hint: 'Check the indentation and the quotes there, or copy the original file again.',
  })
}
