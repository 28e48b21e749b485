// Reads something by a command.

import type { CommandRequest } from '../../client/dashboard/action-events.ts'
import { type Reading, type ReadOptions, useReading } from './use-operation.tsx'

export function useCommand<Result>(
  request: CommandRequest | undefined,
  options?: ReadOptions,
): Reading<Result> {
  return useReading('command', request, options)
}
