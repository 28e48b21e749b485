// The default limits of an invitation.

export const usualInvitation = { hours: 24, uses: 20 } as const

export const usualUsesOf = (role: string): number => (role === 'administrator' ? 1 : usualInvitation.uses)
