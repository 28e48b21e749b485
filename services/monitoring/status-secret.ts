// The local secret of an edge, which opens the details of its status in a private network, and the list of its sites.

import { join } from 'node:path'
import { isFault } from '../../base/fault.ts'
import { edgeSecretFile, LocalSecret, secretField } from '../../base/io/local-secret.ts'
import { fieldValue, type IngressRequest } from '../../edge/semantics/message.ts'
import type { EdgeContext } from '../edge-context.ts'

export type SeesDetails = (request: Pick<IngressRequest, 'fields'>) => boolean

/** An edge also starts if it cannot write the secret, for example on a full disk. */
export async function openStatusSecret({
  folder,
  log,
}: Pick<EdgeContext, 'folder' | 'log'>): Promise<SeesDetails> {
  const secret = new LocalSecret()
  await secret.write(join(folder, edgeSecretFile)).catch(error => {
    if (!isFault(error)) throw error
    log.warn({ what: error.message }, 'until a restart, only the admin interface shows the full status')
  })
  return ({ fields }) => secret.isIn(fieldValue(fields, secretField))
}
