// Zones below `lab` that are signed in unusual or wrong ways, to compare the verdicts of validating resolvers.

/** A zone as Debian's signer makes it, and the DS record for its parent. */
interface SignedFile {
  readonly file: string
  readonly ds: string
}

export type SignZone = (zone: string, text: string, flags?: readonly string[]) => Promise<SignedFile>

const same = (ds: string): string => ds

interface Recipe {
  /** dnssec-signzone gets these flags. */
  readonly flags?: readonly string[]
  /** Changes the DS record in the parent. */
  readonly ds?: (ds: string) => string
  readonly isUnsigned?: boolean
}

/** `ZONE IN DS tag algorithm digest-type digest` */
const dsPattern = /(\S+\s+IN\s+DS\s+\d+) (\d+) (\d+) /

export const brokenZones: Readonly<Record<string, Recipe>> = {
  // Signatures from 2040 to 2041.
  'early.lab': { flags: ['-s', '20400101000000', '-e', '20410101000000'] },
  'island.lab': { ds: () => '' },
  'otherkey.lab': { ds: ds => ds.replace(/[0-9A-F]{8}\s*$/i, '00000000\n') },
  'unsigned.lab': { isUnsigned: true },
  'oddalgorithm.lab': { ds: ds => ds.replace(dsPattern, '$1 200 $3 ') },
  'odddigest.lab': { ds: ds => ds.replace(dsPattern, '$1 $2 200 ') },
  'optout.lab': { flags: ['-3', '-', '-A'] },
  'salted.lab': { flags: ['-3', 'abcd', '-H', '10'] },
  'iterations.lab': { flags: ['-3', '-', '-H', '150'] },
}

/** Signs `text` in each way. Returns the files and DS records by zone; none without a text. */
export async function makeBrokenZones(
  sign: SignZone,
  plain: (zone: string, text: string) => Promise<string>,
  text: string | undefined,
): Promise<ReadonlyMap<string, SignedFile>> {
  if (text === undefined) return new Map()
  const made = Object.entries(brokenZones).map(async ([zone, { flags, ds = same, isUnsigned }]) => {
    const signed = await sign(zone, text, flags)
    const file = isUnsigned === true ? await plain(zone, text) : signed.file
    return [zone, { file, ds: ds(signed.ds) }] as const
  })
  return new Map(await Promise.all(made))
}
