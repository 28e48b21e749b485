// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {ERC721Holder} from "@openzeppelin/contracts/token/ERC721/utils/ERC721Holder.sol";
import {Multicall} from "@openzeppelin/contracts/utils/Multicall.sol";
import {TeamRegistry} from "./TeamRegistry.sol";

/// @title The account that owns the names, claims and funds of one team.
/// @author The INXT authors
/// @notice Stateless: the TeamRegistry that created it decides who may send which call. `multicall` joins
/// calls of `execute`, such as an approval and a payment.
contract TeamAccount is ERC721Holder, Multicall {
    /// @notice The members and keys of this team.
    TeamRegistry public immutable teams = TeamRegistry(msg.sender);

    /// @notice Accepts ether, such as the price of a name.
    receive() external payable {}

    /// @notice Sends a call from this account. Reverts with the reason of the receiver.
    /// @param to The receiver
    /// @param value Wei of this account to send along
    /// @param data The call
    function execute(address to, uint256 value, bytes calldata data) external {
        teams.requireMay(address(this), msg.sender, to, data);
        // The calls of others than administrators are not payable, so only administrators can spend ether.
        // solhint-disable-next-line avoid-low-level-calls
        (bool succeeded, bytes memory reason) = to.call{value: value}(data);
        if (succeeded) return;
        // solhint-disable-next-line no-inline-assembly
        assembly {
            revert(add(reason, 32), mload(reason))
        }
    }
}
