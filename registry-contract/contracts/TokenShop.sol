// SPDX-License-Identifier: MIT
pragma solidity ^0.8.30;

import {IERC20} from "@openzeppelin/contracts/token/ERC20/IERC20.sol";
import {SafeERC20} from "@openzeppelin/contracts/token/ERC20/utils/SafeERC20.sol";
import {Address} from "@openzeppelin/contracts/utils/Address.sol";
import {Powers} from "./Powers.sol";

/// @title Sells the INXT that it holds for ether, at a stated price.
/// @author The INXT authors
/// @notice The sellers are the spenders of the network's treasury. An ordinary transfer of INXT adds to the stock.
/// @dev Buyers derive the address from the creation code (deployment/shop-code.ts), so this code must never change.
/// Anybody may create the contract, and gains nothing by it.
contract TokenShop {
    using SafeERC20 for IERC20;

    bytes32 private constant _SPENDER = "spender";

    /// @notice INXT.
    IERC20 public immutable token;

    /// @notice The contract whose power "spender" decides who sells.
    Powers public immutable treasury;

    /// @notice Wei for one whole INXT; 0 while nothing is for sale.
    uint128 public price;

    /// @notice A seller has set the price.
    /// @param seller The seller
    /// @param price Wei for one whole INXT
    event PriceChanged(address indexed seller, uint128 price);

    /// @notice INXT was sold.
    /// @param buyer The buyer
    /// @param amount In INXT wei
    /// @param paid In wei
    event Bought(address indexed buyer, uint256 amount, uint256 paid);

    /// @notice A seller has taken ether and INXT out.
    /// @param seller The seller
    /// @param amount In INXT wei
    /// @param proceeds In wei
    event Withdrawn(address indexed seller, uint256 amount, uint256 proceeds);

    /// @notice Less than the wanted amount is for sale.
    /// @param available In INXT wei
    error ShopSoldOut(uint256 available);

    /// @notice The payment is not the cost at the present price.
    /// @param paid In wei
    /// @param cost In wei
    error ShopPaymentMismatch(uint256 paid, uint256 cost);

    /// @notice Fixes what is sold, and who decides.
    /// @param token_ INXT
    /// @param treasury_ The network's treasury
    constructor(IERC20 token_, Powers treasury_) {
        token = token_;
        treasury = treasury_;
    }

    /// @notice Buys an exact amount for exactly its cost, rounded up to a wei. Fails if the price has changed.
    /// @param amount In INXT wei
    function buy(uint256 amount) external payable {
        uint256 available = price == 0 ? 0 : token.balanceOf(address(this));
        if (amount > available) revert ShopSoldOut(available);
        uint256 cost = (amount * price + 1e18 - 1) / 1e18;
        if (msg.value != cost) revert ShopPaymentMismatch(msg.value, cost);
        emit Bought(msg.sender, amount, cost);
        token.safeTransfer(msg.sender, amount);
    }

    /// @notice Sets the price.
    /// @param price_ Wei for one whole INXT; 0 stops the sales
    function setPrice(uint128 price_) external {
        _requireSeller();
        price = price_;
        emit PriceChanged(msg.sender, price_);
    }

    /// @notice Sends all ether to the calling seller.
    /// @param withStock Whether all INXT is sent, too
    function withdraw(bool withStock) external {
        _requireSeller();
        uint256 amount = withStock ? token.balanceOf(address(this)) : 0;
        uint256 proceeds = address(this).balance;
        emit Withdrawn(msg.sender, amount, proceeds);
        if (amount != 0) token.safeTransfer(msg.sender, amount);
        if (proceeds != 0) Address.sendValue(payable(msg.sender), proceeds);
    }

    function _requireSeller() private view {
        if (!treasury.holds(_SPENDER, msg.sender)) revert Powers.PowerMissing(_SPENDER, msg.sender);
    }
}
