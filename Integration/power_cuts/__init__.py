"""Power cuts under load. Nothing acknowledged may be missing afterwards, and nothing deleted may be back."""
