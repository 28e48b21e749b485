// Reads the `digestOfSecrets` of each site from an unpacked backup.

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { pathToFileURL } from 'node:url'
import { withoutFault } from '../../../base/fault.ts'
import { identityIn } from '../../../client/io/edge-identity.ts'
import { openSealedBox } from '../../../overlay/io/sealed-box.ts'
import { secretsPurpose } from '../../../registry-contract/signed/site-secret.ts'
import { digestOfSecrets } from '../../../services/functions/secret-digests.ts'
import { valuesFile } from '../../../services/key-value/lost-values.ts'

export async function savedSecretDigests(data: string): Promise<(string | undefined)[]> {
  const path = join(data, valuesFile)
  if (!existsSync(path)) return []
  const { key } = await identityIn(data)
  using database = new DatabaseSync(new URL('?immutable=1', pathToFileURL(path)), { readOnly: true })
  const rows = database.prepare("SELECT value FROM value1 WHERE site LIKE '% secrets' AND value NOT NULL")
  const digestOf = async (box: Uint8Array) => digestOfSecrets(openSealedBox(box, key, secretsPurpose))
  return Promise.all(rows.all().map(({ value }) => digestOf(value as Uint8Array).catch(withoutFault)))
}
