// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {NameRegistry} from "./NameRegistry.sol";
import {NameResolver} from "./NameResolver.sol";

/// @title The NameRegistry of a private network, whose names do not expire.
/// @author The INXT authors
/// @notice Storage and events are those of the NameRegistry. A name whose key is lost would stay taken for ever, so the
/// contract Members can move every name.
contract LastingNameRegistry is NameRegistry {
    address private immutable _members;

    /// @notice Takes the arguments of a NameRegistry.
    /// @param unbondingTerm See Powers
    /// @param members The contract Members, which is also the governor
    /// @param registrar Registers names
    /// @param profiles_ Stores labels and texts
    /// @param suffixNode_ The node under which all names lie
    constructor(uint256 unbondingTerm, address members, address registrar, NameResolver profiles_, bytes32 suffixNode_)
        NameRegistry(unbondingTerm, members, registrar, profiles_, suffixNode_)
    {
        _members = members;
    }

    function _isAuthorized(address holder, address spender, uint256 tokenId) internal view override returns (bool) {
        return spender == _members || super._isAuthorized(holder, spender, tokenId);
    }

    /// @dev Returns the latest expiry that fits the storage word of a name.
    function _termEnd(bytes32, uint256, uint256) internal pure override returns (uint256) {
        return type(uint40).max;
    }
}
