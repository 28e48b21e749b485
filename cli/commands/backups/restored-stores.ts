// Tells the operator before a restore that this machine lacks the engine of the stores in the data.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { Fault } from '../../../base/fault.ts'
import { printableText } from '../../../base/text/printable-text.ts'
import type { Settings } from '../../../config/all-settings.ts'
import { storeFormatsIn } from '../../../services/key-value/io/store-formats.ts'
import { missingEngine } from '../../../services/key-value/missing-engine.ts'
import { canRead, embeddedFormat, storesFile } from '../../../services/key-value/store-log.ts'
import { describeSpace } from '../../../services/key-value/value-spaces.ts'
import { askYesOrNo } from '../../cost-confirmation.ts'
import { isAttended } from '../../standard-streams.ts'
import { printWarning } from '../../terminal.ts'
import { eachPart } from '../edge/server-parts.ts'

/** Returns the format of the engine in PATH. */
export async function installedFormat(): Promise<number> {
  return (await eachPart(part => part.installedFormat?.()))[0] ?? embeddedFormat
}

/** Returns a text for people if the edge could not load a store in `data`. `findFormat` is called only if needed. */
export async function findMissingEngine(
  data: string,
  { 'redis.engine': wanted }: Settings,
  findFormat = installedFormat,
): Promise<string | undefined> {
  const stores = storeFormatsIn(join(data, storesFile)).filter(({ format }) => format !== embeddedFormat)
  // A path comes from the archive, so this command must not run it.
  const isNamedProgram = wanted !== 'auto' && wanted !== 'off' && existsSync(wanted)
  if (stores.length === 0 || isNamedProgram) return undefined
  const own = wanted === 'auto' ? await findFormat() : embeddedFormat
  const [newest, ...others] = stores
    .filter(({ format }) => !canRead(own, format))
    .sort((a, b) => b.format - a.format)
  if (newest === undefined) return undefined
  const { cause, hint } = missingEngine(newest.format, own, 'this machine')!
  const more = others.length === 0 ? '' : ` (and ${others.length} more)`
  const setting = wanted === 'auto' ? '' : ` (redis.engine is ${wanted})`
  const what = `${describeSpace(newest.space)}${more} ${cause}${setting}`
  return printableText(`${what}. Its data is kept, but this edge cannot serve it. ${hint}`)
}

/** Only a person is asked: in an emergency, a script must still bring DNS and the sites back. Fault input/declined. */
export async function confirmMissingEngine(text: string | undefined): Promise<void> {
  if (text === undefined) return
  printWarning(text)
  if (!isAttended() || (await askYesOrNo('  Continue?'))) return
  throw new Fault('input/declined', 'Nothing was changed.', {
    hint: 'Install the engine first, or answer y and install it later.',
  })
}
