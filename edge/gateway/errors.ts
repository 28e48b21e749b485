// Error responses of the trustless gateway, with the statuses of its specification.
//
// 404 is final, because nothing is fetched; for requests with `only-if-cached` it is 412. Denied content is 410, or 451
// for legal reasons (RFC 7725).

import type { Fault } from '../../base/fault.ts'
import { errorJson } from '../json-response.ts'
import { emptyResponse, type Field, fieldValue, type IngressResponse } from '../semantics/message.ts'

const methods = 'GET, HEAD, OPTIONS'

/** OPTIONS is answered, also for scripts of other origins; other methods are refused. */
export function methodNotAllowed(method: string): IngressResponse {
  const allow: Field = ['Allow', methods]
  if (method === 'OPTIONS') {
    const headers = 'Content-Type, Range, User-Agent, X-Requested-With'
    return emptyResponse(204, [
      allow,
      ['Access-Control-Allow-Methods', methods],
      ['Access-Control-Allow-Headers', headers],
    ])
  }
  const what = 'Content under /ipfs/ is read-only.'
  return errorJson(405, { what, meaning: 'The method is not allowed.', hint: 'Use GET or HEAD.' }, [allow])
}

export function invalidCid(): IngressResponse {
  return errorJson(400, {
    what: 'The URL contains no valid CID.',
    meaning: 'A content identifier (CID) must follow /ipfs/.',
    hint: 'Request /ipfs/<cid>?format=raw with a CID such as bafkrei…',
  })
}

export function cidTooLong(): IngressResponse {
  return errorJson(400, {
    what: 'CID incompatible with DNS label length limit of 63.',
    meaning:
      'Pages are served under a host name that contains the CID, and this CID is too long for a host name.',
    hint: 'Add ?format=raw or ?format=car and verify the content yourself.',
  })
}

export function pagesNotServed(why: 'page' | 'silence'): IngressResponse {
  return errorJson(why === 'page' ? 406 : 400, {
    what: 'This URL serves only raw blocks and CARs, which clients verify themselves.',
    meaning:
      'Web pages of different sites would share one browser origin here and could read each other’s data.',
    hint: 'Add ?format=raw or ?format=car, or open the site by its name.',
  })
}

export function unsupportedFormat({
  status,
  what,
}: {
  readonly status: 400 | 406
  readonly what: string
}): IngressResponse {
  return errorJson(status, {
    what,
    meaning: 'Supported formats are raw blocks and CARs of version 1 in the order dfs.',
    hint: 'Use ?format=raw, or ?format=car with an Accept header that allows it.',
  })
}

export function blocksOnly(): IngressResponse {
  return errorJson(406, {
    what: 'This edge serves only complete blocks.',
    meaning: 'It supports neither paths nor CARs.',
    hint: 'Request the CID of the block itself with ?format=raw.',
  })
}

export function pathNotFound(): IngressResponse {
  return errorJson(404, {
    what: 'The path does not exist.',
    meaning: 'A folder in the path has no entry with that name, or a part of the path is not a folder.',
    hint: 'Check the spelling, including upper and lower case.',
  })
}

export function notHeld(cid: string, fields: readonly Field[]): IngressResponse {
  const onlyIfCached = /(?:^|[\s,])only-if-cached(?:$|[\s,])/i.test(fieldValue(fields, 'cache-control') ?? '')
  return errorJson(onlyIfCached ? 412 : 404, {
    what: `The content of ${cid} is not stored here, or not all of the path.`,
    meaning: 'An edge serves only the blocks in its own store.',
    hint: `Ask another provider: GET /inxt/holders/${cid} lists them.`,
  })
}

export function unsupported({ message }: Fault): IngressResponse {
  return errorJson(400, {
    what: `This content is not supported: ${message}.`,
    meaning:
      'Supported are SHA-256 and identity hashes; paths and CARs require UnixFS (dag-pb nodes and raw leaves).',
    hint: 'Request single blocks of other kinds with ?format=raw or ?format=car&dag-scope=block.',
  })
}

export function malformedNode({ message }: Fault): IngressResponse {
  return errorJson(404, {
    what: `A block in the path is invalid: ${message}.`,
    meaning: 'The hashes are correct, but the blocks do not form a folder or file.',
    hint: 'The content must be published again.',
  })
}

export function rangeNotSatisfiable(sizeBytes: number): IngressResponse {
  const text = {
    what: 'The range starts after the end of the block.',
    meaning: `The block has ${sizeBytes} bytes.`,
    hint: 'Request a range within it, or all of it.',
  }
  return errorJson(416, text, [['Content-Range', `bytes */${sizeBytes}`]])
}

export function entityBytesOutside(sizeBytes: number): IngressResponse {
  return errorJson(400, {
    what: 'The entity-bytes are outside the file.',
    meaning: `The file has ${sizeBytes} bytes.`,
    hint: 'Request a range within the file.',
  })
}

export function denied(why: 'gone' | 'legal'): IngressResponse {
  return errorJson(why === 'legal' ? 451 : 410, {
    what: 'This edge does not serve that content.',
    meaning: why === 'legal' ? 'It is blocked for legal reasons.' : 'It is on the operator’s deny list.',
    hint: 'Ask the operator of the edge for the reason.',
  })
}
