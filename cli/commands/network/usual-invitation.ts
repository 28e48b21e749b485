// The limits of an invitation for which the operator names none.

export const usualInvitation = { hours: 24, uses: 20 } as const
