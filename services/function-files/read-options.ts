// Reads the options of a version without loading its code.

import { validFileText } from '../../base/bytes.ts'
import { optionsFile } from '../../edge/sites/function-routes.ts'
import type { SiteFiles } from '../site-files.ts'
import { type FunctionOptions, optionsBytesMax, parseOptions } from './options-file.ts'

const readMs = 10_000

/** Returns undefined for a version without functions. Faults: config/invalid, and those of `files`. */
export async function readOptions(
  files: SiteFiles,
  root: string,
  signal = AbortSignal.timeout(readMs),
): Promise<FunctionOptions | undefined> {
  const found = await files.read(root, optionsFile, { bytesMax: optionsBytesMax, filesMax: 1 }, signal)
  const bytes = found.get(optionsFile)
  return bytes && parseOptions(validFileText(bytes) ?? '')
}
