"""What our runs add to pytest."""
