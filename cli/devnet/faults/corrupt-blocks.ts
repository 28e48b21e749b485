// Inverts a byte in the blocks that this edge sends to other edges. Its store and its visitors are not affected.
//
// The main thread answers requests for blocks, and passes a copy of each response to the worker with the connection.

import { Link } from '../../../base/io/threads/link.ts'
import { rawType } from '../../../edge/gateway/response-format.ts'
import { type ToThread, toThread } from '../../../edge/io/workers/messages.ts'
import { fieldValue } from '../../../edge/semantics/message.ts'

export function corruptBlocks(): () => void {
  const { send } = Link.prototype
  Link.prototype.send = function (this: Link, ...input: unknown[]): void {
    if (input[0] === toThread) corrupt(input[1] as ToThread)
    Reflect.apply(send, this, input)
  }
  return () => {
    Link.prototype.send = send
  }
}

function corrupt(message: ToThread): void {
  if (message.kind !== 'response') return
  const { fields, bytes } = message.response
  if (bytes?.length && fieldValue(fields, 'content-type') === rawType) bytes[0] = ~bytes[0]!
}
