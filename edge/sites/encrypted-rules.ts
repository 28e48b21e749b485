// The public traces of a version whose rule files are encrypted (content/private-files.ts).
//
// Each such file leaves a placeholder, which is no valid `_proxy.json`. So whoever cannot decrypt the rules closes the
// site. `_private/info` names the key of the version.

import * as v from 'valibot'
import { fromUtf8, utf8 } from '../../base/bytes.ts'
import { withoutFault } from '../../base/fault.ts'
import { type Infer, parseJson } from '../../base/schema.ts'

export const privateInfoFile = '_private/info'

const info = v.object({
  keyId: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  hasProtectedFiles: v.boolean(),
})
const placeholder = /^\{"encrypted":"([0-9a-f]{32})"\}$/
const placeholderBytes = 48

export const placeholderOf = (keyId: string): Uint8Array => utf8(JSON.stringify({ encrypted: keyId }))

/** Returns the id of the file's key, or undefined for any other content. */
export function idInPlaceholder(bytes: Uint8Array | undefined): string | undefined {
  return bytes?.length === placeholderBytes ? placeholder.exec(fromUtf8(bytes) ?? '')?.[1] : undefined
}

/** Returns undefined for any other content, because a public site may have a file of this name. */
export function parsePrivateInfo(bytes: Uint8Array | undefined): Infer<typeof info> | undefined {
  try {
    return bytes && parseJson(info, fromUtf8(bytes) ?? '', 'config/invalid', privateInfoFile)
  } catch (error) {
    return withoutFault(error)
  }
}
